"""MkDocs hook that renders the pages as GitHub does, where Python-Markdown differs."""

import re

LIST_ITEM = re.compile(r"( *)(?:[-*]|\d+\.) +")
CODE_SPAN = re.compile(r"`[^`]*`")


def on_page_markdown(markdown: str, **_: object) -> str:
    """Indents the contents of list items by four spaces, and unescapes pipes in the code of table cells."""
    lines: list[str] = []
    items: list[int] = []  # the column at which the text of each open list item starts
    fenced = False
    for line in markdown.split("\n"):
        if line.strip():
            while items and len(line) - len(line.lstrip(" ")) < items[-1] and not fenced:
                items.pop()
            item = None if fenced else LIST_ITEM.match(line)
            if items:
                line = "    " * len(items) + line[items[-1] :]
            if item:
                items.append(item.end())
            if line.lstrip().startswith("```"):
                fenced = not fenced
            elif line.lstrip().startswith("|") and not fenced:
                line = CODE_SPAN.sub(lambda span: span[0].replace("\\|", "|"), line)
        lines.append(line)
    return "\n".join(lines)
