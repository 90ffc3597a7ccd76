"""The notations that commands read and print."""
