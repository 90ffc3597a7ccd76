"""What the session thread answers between two sessions: explain and dumps."""
