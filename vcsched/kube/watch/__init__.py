"""Lists and watches API objects. It decodes them into typed values, and drops events that change nothing."""
