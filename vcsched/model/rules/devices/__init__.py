"""The rules of dynamic resource allocation: selectors, pools of devices, requests, and the search that matches them."""
