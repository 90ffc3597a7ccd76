"""Those who wait for room of others: who has a claim, who are twins, and what was tried for them in vain."""
