import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, test } from "@playwright/test";
import { CHECKOUT } from "./harness/servers";

const MODULE = join(CHECKOUT, "features/console");
const read = (file: string) => readFileSync(join(MODULE, file), "utf8");
const sources = readdirSync(join(MODULE, "src"), { recursive: true, encoding: "utf8" })
  .filter((file) => /\.(tsx?|css)$/.test(file))
  .map((file) => join("src", file));

test("the types have the versions of the bundled packages", () => {
  const artifacts = read("pom.xml").matchAll(
    /<groupId>org\.(?:webjars\.npm|mvnpm(?:\.at\.(\w+))?)<\/groupId><artifactId>(.+?)<\/artifactId><version>([\d.]+)</g,
  );
  const bundled = [...artifacts].map(([, scope, name, version]) => [scope ? `@${scope}/${name}` : name, version]);
  expect(JSON.parse(read("package.json")).dependencies).toEqual(Object.fromEntries(bundled));
});

test("no file has more than 500 lines", () => {
  expect(sources.filter((file) => read(file).split("\n").length > 501)).toEqual([]);
});

test("no page imports another page", () => {
  const pageOf = (file: string) => /^src\/main\/web\/pages\/([^/]+)\//.exec(file)?.[1];
  const foreign = sources.flatMap((file) =>
    [...read(file).matchAll(/"(\.\.?\/[^"]+)"/g)]
      .map(([, path]) => relative(MODULE, join(MODULE, dirname(file), path)))
      .filter((target) => pageOf(file) && pageOf(target) && pageOf(file) !== pageOf(target))
      .map((target) => `${file} imports ${target}`),
  );
  expect(foreign).toEqual([]);
});
