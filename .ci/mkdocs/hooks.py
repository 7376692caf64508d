"""MkDocs hooks that turn Markdown written for GitHub into the site: navigation, redirects and links out of docs/."""

import logging
import os
import posixpath
import re
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File  # type: ignore[import-not-found]

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
COMMAND_INDEX = "reference/commands/index.md"

# Files from outside docs/ appear under this directory of the site.
OUTSIDE = "repository"
OUTSIDE_PAGES = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "docker/README.md", "deploy/kubernetes/README.md"]

# Also matches code blocks and code spans, so that text in them is not taken for a link.
LINK = re.compile(
    r"^ *```.*?^ *```|`[^`\n]*`|\[(?P<text>(?:`[^`\n]*`|[^][`])*)]\((?P<path>[^):#\s]+)(?P<anchor>#[^)]*)?\)",
    re.MULTILINE | re.DOTALL,
)

# The script keeps the anchor, which the fallback for browsers without JavaScript loses.
REDIRECT = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Redirecting</title>
<link rel="canonical" href="{url}">
<script>location.replace("{url}" + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url={url}"></noscript>
<a href="{url}">Continue</a>
</html>
"""

log = logging.getLogger("mkdocs.hooks")


def on_config(config: Any) -> None:
    add_command_pages(config.nav)


def add_command_pages(entries: list[Any]) -> None:
    """Lists all command pages after their index."""
    if entries == [COMMAND_INDEX]:
        pages = sorted((DOCS / COMMAND_INDEX).parent.glob("*.md"))
        entries += [site_path(page) for page in pages if page != DOCS / COMMAND_INDEX]
    for entry in entries:
        for section in entry.values() if isinstance(entry, dict) else ():
            if isinstance(section, list):
                add_command_pages(section)


def on_files(files: Any, config: Any) -> None:
    """Adds the pages outside docs/ and, unless the repository has a URL, the other files that pages link to."""

    def add(path: Path) -> None:
        if files.get_file_from_path(site_path(path)) is None:
            files.append(File.generated(config, site_path(path), abs_src_path=str(path)))

    for name in OUTSIDE_PAGES:
        add(ROOT / name)
    if config.repo_url:
        return
    for page in files.documentation_pages():
        for link in LINK.finditer(page.content_string):
            if link["path"] and is_source_file(target := resolve(page, link)):
                add(target)


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    def rewrite(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = resolve(page.file, link)
        if not target.exists() or not target.is_relative_to(ROOT):
            log.warning("%s: broken link %s", page.file.src_uri, link[0])
            return link["text"]
        if config.repo_url and (target.is_dir() or is_source_file(target)):
            url = f"{config.repo_url.rstrip('/')}/blob/HEAD/{target.relative_to(ROOT).as_posix()}"
        elif target.is_dir():
            return link["text"]
        else:
            url = posixpath.relpath(site_path(target), posixpath.dirname(page.file.src_uri) or ".")
        return f"[{link['text']}]({url}{link['anchor'] or ''})"

    if page.file.inclusion.is_not_in_nav():
        page.meta["search"] = {"exclude": True}
    return LINK.sub(rewrite, markdown)


def on_post_build(config: Any) -> None:
    """Writes a redirect at each former address of a page."""
    for old, new in config.extra["redirects"].items():
        if (DOCS / old).exists() or not (DOCS / new).is_file():
            log.warning("the redirect from %s to %s must lead from a removed page to an existing page", old, new)
            continue
        url = posixpath.relpath(new, posixpath.dirname(old) or ".").removesuffix(".md") + ".html"
        redirect = Path(config.site_dir, old).with_suffix(".html")
        redirect.parent.mkdir(parents=True, exist_ok=True)
        redirect.write_text(REDIRECT.format(url=url), encoding="utf-8")


def resolve(page: Any, link: re.Match[str]) -> Path:
    return Path(os.path.normpath(Path(page.abs_src_path).resolve().parent / link["path"]))


def is_source_file(path: Path) -> bool:
    """Whether this is a file of the repository that is not part of the manual."""
    return (
        path.is_file()
        and path.is_relative_to(ROOT)
        and not path.is_relative_to(DOCS)
        and path.relative_to(ROOT).as_posix() not in OUTSIDE_PAGES
    )


def site_path(path: Path) -> str:
    if path.is_relative_to(DOCS):
        return path.relative_to(DOCS).as_posix()
    # MkDocs skips names that start with a dot, and browsers display .txt instead of downloading it.
    name = "/".join(part.lstrip(".") for part in path.relative_to(ROOT).parts)
    return f"{OUTSIDE}/{name}.txt" if is_source_file(path) else f"{OUTSIDE}/{name}"
