"""Jobs that wait for other jobs, by the annotation `vcsched.io/after`, and jobs that replace others."""
