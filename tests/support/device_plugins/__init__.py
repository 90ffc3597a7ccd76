"""Models of the device plugins and of the kubelet that calls them, written from their sources (spec 07 §6.6).

They read API objects only and spell every key themselves, so that they share no mistake with the scheduler.
"""
