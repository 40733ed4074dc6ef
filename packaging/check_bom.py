"""Compares the bill of materials of an unpacked archive with its jars. The argument is the directory."""

import hashlib
import json
import re
import sys
import zipfile
from pathlib import Path

# The build rewrites the classes of this library, so its jar differs from the published one.
REWRITTEN = "picocli"
# These packages are in the bundle of the console, or build it.
NPM_GROUPS = ("org.webjars.npm", "org.mvnpm")
# The libraries inside netty-tcnative, with the keys of their versions in its manifest.
LINKED = {"BoringSSL": "BoringSSL-Revision", "APR": "Apr-Version"}


def unlisted_libraries(home: Path, versions: dict[str, str]) -> list[str]:
    found = []
    for jar in sorted(home.glob("lib/netty-tcnative-boringssl-static-*.jar")):
        with zipfile.ZipFile(jar) as archive:
            manifest = archive.read("META-INF/MANIFEST.MF").decode().splitlines()
        for name, key in LINKED.items():
            if f"{key}: {versions.get(name)}" not in manifest:
                found.append(f"the version of {name} in {jar.name} is not listed")
    return found


def differences(home: Path) -> list[str]:
    components = json.loads((home / "bom.cdx.json").read_text(encoding="utf-8"))["components"]
    shipped = {jar.name: jar for jar in [*home.glob("lib/*.jar"), *home.glob("plugins/*/*.jar")]}
    found = [] if shipped else ["the archive has no jars"]
    found += unlisted_libraries(home, {component["name"]: component["version"] for component in components})
    for component in components:
        if component["name"] in LINKED:
            continue
        name, group = component["name"], component["group"]
        if group.startswith(NPM_GROUPS) or component["purl"].endswith("type=pom"):
            continue
        classifier = re.search(r"[?&]classifier=([^&]+)", component["purl"])
        file = f"{name}-{component['version']}{'-' + classifier[1] if classifier else ''}.jar"
        jar = home / "concord.jar" if (group, name) == ("io.concordkv", "cli") else shipped.pop(file, None)
        if jar is None:
            found.append(f"{file} is listed, but not shipped")
        elif group != "io.concordkv" and name != REWRITTEN:
            digest = {"alg": "SHA-256", "content": hashlib.sha256(jar.read_bytes()).hexdigest()}
            if digest not in component["hashes"]:
                found.append(f"{file} has another checksum")
    return found + [f"{file} is shipped, but not listed" for file in sorted(shipped)]


if __name__ == "__main__":
    sys.exit("\n".join(differences(Path(sys.argv[1]))) or None)
