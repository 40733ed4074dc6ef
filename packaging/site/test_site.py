"""Opens target/site from the file system in Chromium, as a reader of the archive does."""

import re
import shutil
from collections import Counter
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote

import pytest
from markdown_it import MarkdownIt
from playwright.sync_api import expect, sync_playwright

ROOT = Path(__file__).resolve().parents[2]
SITE = ROOT / "target/site"
PHONE = {"width": 375, "height": 740}
PAGES = {
    file: SITE / file.relative_to(ROOT / "docs").with_suffix(".html") for file in sorted((ROOT / "docs").rglob("*.md"))
} | {ROOT / "docs/README.md": SITE / "index.html", ROOT / "docs/internals/README.md": SITE / "internals.html"}
DIAGRAMS = [site for source, site in PAGES.items() if "```mermaid\n" in source.read_text()]
expect.set_options(timeout=60_000)


class Tags(HTMLParser):
    def __init__(self, html):
        super().__init__()
        self.all = []
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.all.append((tag, dict(attrs)))


@pytest.fixture(scope="module")
def browser():
    program = next(filter(None, map(shutil.which, ["chromium", "chromium-browser", "google-chrome"])), None)
    assert program, "The browser tests need chromium in the PATH. On Debian: apt-get install chromium"
    with sync_playwright() as playwright:
        # No name resolves, so the browser reaches no host.
        arguments = ["--host-resolver-rules=MAP * ~NOTFOUND", "--no-proxy-server"]
        yield playwright.chromium.launch(executable_path=program, args=arguments)


@pytest.fixture
def page(browser):
    """A page that fails the test after an error of a script, or a request for anything but a file of the site."""
    problems = []
    page = browser.new_page(viewport={"width": 1280, "height": 800})
    page.set_default_timeout(60_000)
    # The theme hides diagrams and the search in closed shadow roots.
    page.add_init_script(
        "const attach = Element.prototype.attachShadow;"
        "Element.prototype.attachShadow = function () { return attach.call(this, { mode: 'open' }); };"
    )
    page.on("pageerror", lambda error: problems.append(error.message))
    page.on("request", lambda request: request.url.startswith(SITE.as_uri()) or problems.append(request.url))
    yield page
    page.close()
    assert problems == []


def test_each_page_has_the_structure_that_a_git_browser_shows():
    def structure(html):
        return Counter(
            tag + attributes.get("start", "")
            for tag, attributes in Tags(html).all
            if re.fullmatch(r"h\d|li|ol|ul|tr|td|pre|strong|em", tag)
        )

    github = MarkdownIt("commonmark").enable("table")
    differing = {}
    for source, site in PAGES.items():
        article = site.read_text().split("<article", 1)[1].split("</article>")[0]
        shown, meant = structure(article), structure(github.render(source.read_text()))
        if shown != meant and "tabbed-set" not in article:
            differing[str(source.relative_to(ROOT))] = {"extra": dict(shown - meant), "missing": dict(meant - shown)}
    assert not differing, "\n".join(map(str, differing.items()))


def test_pages_link_existing_files_and_load_nothing_from_other_hosts():
    broken = set()
    for file in SITE.rglob("*.html"):
        if file.name == "404.html":
            continue
        for tag, attributes in Tags(file.read_text()).all:
            target = attributes.get("href") or attributes.get("src") or ""
            path = unquote(re.split("[#?]", target)[0])
            remote = re.match("[a-z]+:|//", target)
            if (remote and tag != "a") or (not remote and not (file.parent / path).exists()):
                broken.add(f"{file.relative_to(SITE)}: {target}")
    assert broken == set()


def search(page, words):
    page.goto((SITE / "concepts/cluster.html").as_uri())
    page.locator("header button[class*=search]:visible, [data-md-component=search-toggle]:visible").first.click()
    page.get_by_placeholder("Search").fill(words)
    return page.get_by_role("option")


@pytest.mark.parametrize(
    ("words", "answer"),
    [
        ("reverse replication", "operate/shadow.html"),
        ("lost quorum", "operate/recovery.html"),
        ("disk full", "reference/limits.html"),
        ("increment counter", "develop/transactions.html"),
        ("rotate TLS certificates", "operate/security.html"),
        ("changelog", "CHANGELOG.html"),
        ("how do I replace a failed member?", "operate/members.html"),
        ("What is the maximum value size?", "reference/limits.html"),
        ("How can I upgrade the cluster without downtime?", "operate/upgrades.html"),
        ("Which ports do I need to open in the firewall?", "operate/production.html"),
        ("how do I back up?", "operate/backups.html"),
        ("upgrade from 1.0", "operate/upgrades.html"),
        ("<kuberntes>", "operate/kubernetes.html"),
        ("C++", "clients/cpp.html"),
        ("upgrade notes", "reference/upgrade-notes.html"),
        ("troublesh", "operate/troubleshooting.html"),
        ("slow", "operate/troubleshooting.html"),
        ("my cluster is slow", "operate/troubleshooting.html"),
        ("high CPU", "operate/troubleshooting.html"),
        ("OOM", "operate/troubleshooting.html"),
        ("crash", "operate/troubleshooting.html"),
        ("SSL", "operate/security.html"),
        ("hardware requirements", "operate/sizing.html"),
        ("noisy neighbor", "operate/overload.html"),
        ("GUI", "operate/console.html"),
        ("mutex", "concepts/data-model.html"),
        ("scale out", "operate/members.html"),
        ("MinIO", "operate/backups.html"),
    ],
)
def test_an_answer_is_among_the_first_five_results(page, words, answer):
    results = search(page, words)
    expect(results.first).to_be_visible()
    first = [result.get_attribute("href") for result in results.all()[:5]]
    assert [each for each in first if answer in each], first


@pytest.mark.parametrize("size", [PHONE, None], ids=["phone", "desktop"])
def test_a_result_marks_the_words_and_opens_its_section(page, size):
    if size:
        page.set_viewport_size(size)
    first = search(page, "how do I rotate the certificate?").first
    expect(first.locator("h2 mark")).to_have_text("Rotate certificates")
    first.click()
    expect(page).to_have_url(re.compile(r"operate/security\.html\?.*#rotate-certificates"))
    marks = page.locator("article mark")
    expect(marks.first).to_be_attached()
    assert set(" ".join(marks.all_text_contents()).lower().split()) == {"rotate", "certificate"}


def test_the_plus_signs_of_a_language_are_part_of_its_name(page):
    expect(search(page, "C++").first.locator("mark").first).to_have_text("C++")


@pytest.mark.parametrize(("prefix", "expected"), [("", False), ("internals: ", True)])
def test_a_search_covers_one_book(page, prefix, expected):
    results = search(page, prefix + "simulator")
    expect(results.first).to_be_visible()
    second_book = re.compile(r"/(internals|formats|decisions|clients/contract)[/.]")
    assert {bool(second_book.search(result.get_attribute("href"))) for result in results.all()} == {expected}


def test_an_excerpt_shows_the_matching_row_of_a_long_table(page):
    results = search(page, "required revision has been compacted")
    expect(results.and_(page.locator("[href*='reference/errors.html']")).first).to_contain_text("has been compacted")


@pytest.mark.parametrize("words", ["zzzzqqqq", "?!"])
def test_the_search_says_when_nothing_matches(page, words):
    expect(search(page, "quorum").first).to_be_visible()
    page.get_by_placeholder("Search").fill(words)
    expect(page.get_by_text("No results")).to_be_visible()


def test_the_copy_button_takes_only_the_commands(page):
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.goto((SITE / "shop.html").as_uri())
    page.locator(".highlight", has_text="concord cluster init").locator("[data-md-type=copy]").click()
    lines = page.evaluate("navigator.clipboard.readText()").splitlines()
    assert "concord cluster init" in lines
    assert not [line for line in lines if line.startswith(("$", "Created", "…"))]


def test_a_chosen_language_applies_to_all_examples(page):
    page.goto((SITE / "develop/examples.html").as_uri())
    for tabs in page.locator(".tabbed-labels").all():
        expect(tabs.locator("label")).to_have_text(["Java", "Python", "TypeScript", "Go", "C++"])
    page.locator(".tabbed-labels label", has_text="Go").first.click()
    expect(page.get_by_text('client.Add(ctx, "tickets"')).to_be_visible()
    expect(page.get_by_text('kv.add("visits"')).to_be_hidden()


def test_the_navigation_leads_to_the_javadoc_and_the_indexes(page):
    page.goto((SITE / "index.html").as_uri())
    tabs, menu = page.locator(".md-tabs"), page.locator(".md-sidebar--primary")
    tabs.get_by_role("link", name="For contributors").click()
    menu.get_by_role("link", name="Design decisions").click()
    expect(page.locator("article li")).to_have_count(len(list((ROOT / "docs/decisions").iterdir())))
    tabs.get_by_role("link", name="Reference").click()
    menu.get_by_role("link", name="Javadoc").click()
    expect(page.get_by_role("link", name="io.concordkv.client", exact=True)).to_be_visible()


def test_the_guides_are_grouped_by_task(page):
    page.goto((SITE / "operate/backups.html").as_uri())
    group = page.locator(".md-sidebar--primary .md-nav__item--section", has_text="Protect data").last
    expect(group.get_by_role("link", name="Standby clusters")).to_be_visible()
    expect(group.get_by_role("link", name="Monitoring")).to_have_count(0)


@pytest.mark.parametrize("name", ["shop", "operate/production", "operate/kubernetes", "develop/http"])
def test_commands_stay_in_their_boxes(page, name):
    page.goto((SITE / f"{name}.html").as_uri())
    blocks = page.locator(".highlight:not(.language-text) code")
    assert set(blocks.evaluate_all("all => all.map(code => code.scrollWidth - code.clientWidth)")) == {0}


@pytest.mark.parametrize("file", DIAGRAMS, ids=lambda file: file.stem)
def test_diagrams_are_drawn_and_fit_a_phone(page, file):
    page.set_viewport_size(PHONE)
    page.goto(file.as_uri())
    expect(page.locator("div.mermaid svg > title")).to_have_count(file.read_text().count('<pre class="mermaid"'))
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


@pytest.mark.parametrize(
    "name", ["index", "shop", "internals/cluster-benchmarks", "reference/settings", "develop/examples"]
)
def test_wide_tables_and_commands_do_not_widen_the_page_of_a_phone(page, name):
    page.set_viewport_size(PHONE)
    page.goto((SITE / f"{name}.html").as_uri())
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
