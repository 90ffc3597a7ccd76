"""The admission rules that a ValidatingAdmissionPolicy cannot express, and the webhook (spec 08 §3)."""
