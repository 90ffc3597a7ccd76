"""The matrix: what a pod needs (rows) against what the scheduler does (columns).

Each feature has its own tests elsewhere. The matrix tests where features meet, up to the outcome that a user sees.

| module | job |
|---|---|
| `needs`, `constraints`, `rows` | what pods take on a node, where a gang may run, and the pairs of both |
| `columns`, `test_*` | the decorator that makes a test a column, and the columns by subject |
| `situations` | set-ups and assertions that several columns share |
| `known_failures` | the cells that fail, by cause |
| `cluster` | the cluster stand-in; `store`, `writes`, `controllers` and `configuration` are its parts |
| `checker` | checks after every step that nothing is given twice |
| `objects` | reads fields of API objects for all of these |
"""
