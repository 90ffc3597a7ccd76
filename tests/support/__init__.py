"""Set-up and checks that tests share."""
