"""Recorded decisions of Volcano, run through the whole path of the product and compared.

    pytest tests/cases                       every case of ../shared/cases, or of the copy in data/ without it
    pytest tests/cases --cases DIR           another folder of the same format
    pytest tests/cases --case 'gang 1-004'   only cases whose name contains the text

A failing case prints its nodes, queues and jobs as tables, expected and actual, and why each pending task is
pending. `deliberate.toml` says which cases come out differently under the default profile, by compatibility
switch; `defects.toml` lists cases that were recorded with a defect of Volcano which we do not repeat.
"""
