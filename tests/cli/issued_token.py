"""A token as the API server issues it for the scheduler."""

import base64
import json

ISSUED = f"head.{base64.urlsafe_b64encode(json.dumps({'aud': ['vcsched']}).encode()).decode().rstrip('=')}.signature"
