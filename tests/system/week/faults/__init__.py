"""The faults that the week has shown, each in the smallest cluster that has it."""
