"""The second scenario: a company with a tree of queues, preemption, model servers, notebooks, quotas and vcjobs."""
