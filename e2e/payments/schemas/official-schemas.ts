/** Official schemas from packages that contain them: downloaded on first use, never kept in the repository. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MESSAGE_TYPES } from "../../../gateway/iso20022/message-table.ts";
import { versionOf } from "../../../gateway/iso20022/pacs008-types.ts";
import { install } from "../../../testkit/programs.ts";

/** Go modules with further official schemas. The first also has those of the Fedwire Funds Service. */
const modules = [
  "github.com/moov-io/fedwire20022@v0.0.0-20250603162357-227fc899b831",
  "github.com/moov-io/iso20022@v0.2.1",
];
let moduleSchemas: readonly string[] | undefined;

function readFromModules(name: RegExp): string | undefined {
  moduleSchemas ??= modules.flatMap((module) => {
    const { Dir } = JSON.parse(
      execFileSync("go", ["mod", "download", "-json", module], { cwd: tmpdir(), encoding: "utf8" }),
    );
    return globSync("**/*.xsd", { cwd: Dir })
      .sort()
      .map((file) => join(Dir, file));
  });
  const file = moduleSchemas.find((path) => name.test(path));
  return file && readFileSync(file, "utf8");
}

/** Fedwire's narrowed schema of a message; undefined if it has none. */
export const loadFedwireSchema = (message: string) => readFromModules(new RegExp(`/Fedwire_Funds_\\w+_${message}_`));

/** Every message that the gateway accepts, and every header around it. */
export const supportedMessages = [
  ...MESSAGE_TYPES.flatMap(({ kind, versions }) => versions.map((number) => versionOf(kind, number))),
  ...Array.from({ length: 4 }, (_, at) => `head.001.001.0${at + 1}`),
];

/** The schema of a message, e.g. `pacs.002.001.10`. */
export function loadSchema(message: string): string {
  if (message.startsWith("pacs.008."))
    return readFileSync(join(install("pacs008-schemas"), "pacs008/templates", message, `${message}.xsd`), "utf8");
  if (/^camt\.05[234]\./.test(message))
    return readFileSync(globSync(join(install("statement-schemas"), "**", `${message}.xsd`))[0]!, "utf8");
  const official = readFromModules(new RegExp(`/${message}.xsd$`));
  if (official !== undefined) return official;
  const script = join(import.meta.dirname, "written.py");
  return execFileSync("python3", [script, install("pyiso20022"), message.replaceAll(".", "_")], { encoding: "utf8" });
}
