"""What pods hold on their nodes besides plain amounts: one module for each kind, behind the interface in `kind`."""
