/** The licences of everything in the image in one text, which must be passed on with the image. */
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import packageJson from "../../package.json" with { type: "json" };
import { root } from "./bundle.ts";
import { type Contents, findDebianPackage } from "./sbom.ts";

interface Part {
  readonly name: string;
  readonly terms: string;
}

const ownLicence = "LICENSE";
/** Licence files, from the repository's root, of packages whose own folder lacks some of them. */
const licenceOverrides: Readonly<Record<string, readonly string[]>> = {
  "@bufbuild/protobuf": [ownLicence, "node_modules/@bufbuild/protobuf/dist/esm/wire/varint.js"],
  "@chainsafe/hashtree-*": ["node_modules/@chainsafe/hashtree/LICENSE"],
  "@koromix/koffi-*": ["node_modules/koffi/LICENSE.txt"],
  "abstract-logging": ["tools/image/abstract-logging.licence.txt"],
  "get-params": ["tools/image/get-params.licence.txt"],
  "mcl-wasm": ["tools/image/mcl-wasm.licence.txt"],
  "pg-types": ["node_modules/pg-types/README.md"],
  pgpass: ["node_modules/pgpass/README.md"],
  rapidoc: ["node_modules/rapidoc/LICENSE.txt", "node_modules/rapidoc/dist/rapidoc-min.js.LICENSE.txt"],
  saxes: ["tools/image/saxes.licence.txt"],
};

/** Throws when a package's licence is not known. */
export function collectLicences({ node, packages, libraries = [], goModules = [] }: Contents): string {
  const parts = [
    { name: `${packageJson.name} ${packageJson.version}`, terms: read(ownLicence) },
    { name: `node ${packageJson.dependencies.node}`, terms: read(node.licence) },
    ...packages.map(packagePart),
    ...librariesParts(libraries),
    ...goModules,
  ];
  // Many packages have exactly the same text.
  const named = Map.groupBy(parts, ({ terms }) => terms);
  return [...named].map(([terms, of]) => `${rule}\n${namesOf(of)}\n${rule}\n\n${terms}\n`).join("\n");
}

const rule = "=".repeat(80);
const namesOf = (parts: readonly Part[]) => [...new Set(parts.map(({ name }) => name))].join("\n");
const read = (path: string) => readFileSync(resolve(root, path), "utf8").trim();
/** Packages of native modules are named after their platform. */
const withoutPlatform = (name: string) => name.replace(/-(linux|darwin)-.*/, "-*");

function packagePart(folder: string): Part {
  const { name, version, license } = JSON.parse(read(join(folder, "package.json")));
  const shipped = readdirSync(join(root, folder))
    .filter((file) => /^((un)?licen[cs]e|copying|notice)/i.test(file))
    .sort()
    .map((file) => join(folder, file));
  const implied = /^Apache-2.0( OR MIT)?$/.test(license) ? [ownLicence] : [];
  const files = licenceOverrides[withoutPlatform(name)] ?? (shipped.length > 0 ? shipped : implied);
  if (files.length === 0)
    throw new Error(`${name} is under ${license} and brings no text of it: tools/image/licences.ts needs one`);
  // The name as in the bill of materials: a package may be installed under an alias.
  const installed = folder.split("node_modules/").at(-1);
  return { name: `${installed} ${version}`, terms: files.map((file) => withoutCode(file, read(file))).join("\n\n") };
}

/** Returns only the leading comment of a program that begins with its licence, or a README's last section. */
function withoutCode(file: string, text: string): string {
  if (file.endsWith("README.md")) return text.split(/^#+ licen[cs]e\s+/im).at(-1)!;
  if (!file.endsWith(".js")) return text;
  const lines = text.split("\n");
  const end = lines.findIndex((line) => !line.startsWith("//"));
  return lines
    .slice(0, end)
    .map((line) => line.slice(3))
    .join("\n");
}

/** Debian refers to licence texts that several packages share by their path. */
function librariesParts(libraries: readonly string[]): readonly Part[] {
  const parts = libraries.map((path) => {
    const found = findDebianPackage(path);
    return found
      ? { name: `${found.name} ${found.version}`, terms: read(`/usr/share/doc/${found.name}/copyright`) }
      : { name: path, terms: "Taken from the system that built this image: its documentation has the terms." };
  });
  const shared = parts.flatMap(({ terms }) => terms.match(/\/usr\/share\/common-licenses\/[\w.-]*\w/g) ?? []);
  return [...parts, ...[...new Set(shared)].sort().map((path) => ({ name: path, terms: read(path) }))];
}
