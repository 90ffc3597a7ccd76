"""`make docs`: writes the generated parts of the pages again."""

from tests.docs import diagrams
from tests.docs.generated import FILES, PARTS, ROOT, renewed

for page in dict.fromkeys(part.page for part in PARTS):
    path = ROOT / page
    path.write_text(renewed(page, path.read_text()))
for name, text in FILES.items():
    (ROOT / name).write_text(text())
diagrams.render_changed()
