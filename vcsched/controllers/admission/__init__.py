"""The admission rules that a ValidatingAdmissionPolicy cannot express, and the optional webhook (spec 08 §3)."""
