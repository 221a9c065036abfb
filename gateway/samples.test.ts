import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readDirectory } from "./chain/participant-directory.ts";
import { validateTransfer } from "./iso20022/file-validation.ts";
import { parseCreditTransfer } from "./iso20022/reader/parser.ts";
import { testDirectory } from "./testing/directory-fixture.ts";

const folder = join(import.meta.dirname, "../manifests/samples");

test.each(readdirSync(folder).filter((name) => /^(first-payment|pacs.008)/.test(name)))(
  "%s is well-formed, consistent, and for known accounts",
  (name) => {
    const parsed = parseCreditTransfer(readFileSync(join(folder, name)));
    if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
    const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", readDirectory(testDirectory()));
    expect(checked).toMatchObject({ kind: "checked", refused: [] });
  },
);
