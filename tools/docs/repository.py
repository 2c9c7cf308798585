"""MkDocs hook that adds the files which the manual links to outside docs/.

On GitHub, such links open the repository's own files. The site has no repository to point at, so each target becomes
a page below repository/, and the link is rewritten. A link to a missing file is left alone, and fails the build.
"""

import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PREFIX = "repository/"
LANGUAGES = {".go": "go", ".json": "json", ".proto": "protobuf", ".py": "python", ".yaml": "yaml", ".yml": "yaml"}
NOT_SEARCHED = "---\nsearch: {exclude: true}\n---\n\n"
# Code comes first, so that links inside it are skipped.
LINK = re.compile(r"(?ms)^ *```.*?^ *```|`[^`\n]*`|\]\((?P<path>[^):#\s]+)(?P<anchor>#[^)]*)?\)")

Navigation = str | list["Navigation"] | dict[str, "Navigation"]


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Rewrites the links of every page, and adds their targets until no link leaves the site."""
    pending = [(file, DOCS / file.src_uri) for file in files.documentation_pages()]

    def add(path: Path, inclusion: InclusionLevel = InclusionLevel.NOT_IN_NAV) -> str:
        if (path / "README.md").exists():
            path /= "README.md"
        if path.is_relative_to(DOCS):
            return path.relative_to(DOCS).as_posix()
        uri = PREFIX + path.relative_to(ROOT).as_posix().removesuffix(".md").replace("/.", "/_").lstrip(".") + ".md"
        if files.get_file_from_path(uri) is None:
            file = File.generated(config, uri, content=render(path), inclusion=inclusion)
            files.append(file)
            pending.append((file, path))
        return uri

    for uri in pages(config.nav):
        if uri.startswith(PREFIX) and (path := ROOT / uri.removeprefix(PREFIX)).exists():
            add(path, InclusionLevel.INCLUDED)
    while pending:
        file, source = pending.pop()
        file.content_string = rewrite(file, source, add)
    return files


def pages(nav: Navigation) -> Iterator[str]:
    """Yields the paths in the nav setting."""
    if isinstance(nav, str):
        yield nav
    else:
        for entry in nav.values() if isinstance(nav, dict) else nav:
            yield from pages(entry)


def rewrite(file: File, source: Path, add: Callable[[Path], str]) -> str:
    """Returns the file's Markdown, with links that lead to pages of the site."""

    def replace(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (source.parent / match["path"]).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            return match[0]
        relative = Path(os.path.relpath(add(target), os.path.dirname(file.src_uri) or "."))
        return f"]({relative.as_posix()}{match['anchor'] or ''})"

    return LINK.sub(replace, file.content_string)


def render(path: Path) -> str:
    """Returns the page of a file or directory. A directory's page shows its manifests, and names its other entries."""
    if path.suffix == ".md":
        return path.read_text(encoding="utf-8")
    page = f"{NOT_SEARCHED}# {path.relative_to(ROOT).as_posix()}\n\n"
    if path.is_file():
        return page + listing(path)
    for entry in sorted(path.iterdir()):
        if entry.suffix != ".yaml":
            page += f"- `{entry.name}{'/' if entry.is_dir() else ''}`\n"
    return page + "".join(f"\n## {entry.name}\n\n{listing(entry)}" for entry in sorted(path.glob("*.yaml")))


def listing(path: Path) -> str:
    """Returns a file as a code block."""
    return f"````{LANGUAGES.get(path.suffix, 'text')}\n{path.read_text(encoding='utf-8').rstrip()}\n````\n"
