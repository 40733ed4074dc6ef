# The settings of the site. stage.py adds the name with the version, and the navigation.
docs_dir: pages
site_dir: site
extra_css: [assets/site.css]

# The site must work from a folder, without a web server or other hosts.
plugins:
  - offline
  - search:
      # The page of a result highlights each part of the query between separators, also within words.
      # So the default separator is extended by the question mark and the function words of questions.
      separator: '[\s\-_,:!?=\[\]()\\"`/]+|\.(?!\d)|(?<!\S)(?:[Hh]ow|[Ww]h(?:at|ere|ich|y)|[Cc]an|[Ss]hould|[Dd]o(?:es)?|[Ii]s?|[Aa](?:n|re)?|[Tt]he|i[nt]|o[fnr]|to|and|for|my|we)(?=\s)'
extra:
  generator: false
  polyfills: [assets/iframe-worker.js]

theme:
  font: false
  logo: assets/logo.svg
  favicon: assets/logo.svg
  features:
    - content.code.copy
    - content.tabs.link
    - navigation.footer
    - navigation.prune
    - navigation.sections
    - navigation.tabs
    - search.highlight
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: lucide/sun, name: Switch to dark mode }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: lucide/moon, name: Switch to light mode }

validation:
  invalid_links: true
  invalid_link_anchors: true

# Only the syntax that Git browsers know, and the tabs of tabs.py.
markdown_extensions:
  - sane_lists
  - tables
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
  - pymdownx.highlight:
      pygments_lang_class: true
  - pymdownx.superfences:
      custom_fences:
        - { name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format "" }
  - pymdownx.tabbed:
      alternate_style: true
