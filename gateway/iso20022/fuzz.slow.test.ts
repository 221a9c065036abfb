/** Mutated files never crash the reader, and every refusal has a code. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { anyCodePoint } from "../../lib/testing/code-points.ts";
import { sized } from "../../testkit/size.ts";
import { readDirectory } from "../chain/participant-directory.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";
import { validateTransfer } from "./file-validation.ts";
import { parseCreditTransfer } from "./reader/parser.ts";
import { REASONS } from "./reason-codes.ts";

const frames = sized({ usual: 5_000, long: 100_000 });
const directory = readDirectory(testDirectory());
const seeds = [writeFile(), writeFile({ version: 2 }), writeFile({ payments: [{}, { currency: "USD" }] })].map((text) =>
  Buffer.from(text),
);
seeds.push(Buffer.from(`\ufeff${writeFile({ head: "" })}`, "utf16le"));
const markup = ["<", ">", "&", "]]>", "<!--", "<![CDATA[", "<?x ", "<!DOCTYPE a [", '"', "'", "=", "-"];
const names = ["</Document>", "<Nm>", 'xmlns:p=""', "CdtTrfTxInf"];
const characters = ["&#x0;", "&#38;", "\u0000", "\ufffe", "\ud800"];
const tokens = [...markup, ...names, ...characters, "9".repeat(40)];

const mutation = fc.oneof(
  fc.record({ kind: fc.constant("byte" as const), at: fc.nat(), value: fc.nat(255) }),
  fc.record({ kind: fc.constant("cut" as const), at: fc.nat(), length: fc.nat(200) }),
  fc.record({ kind: fc.constant("copy" as const), at: fc.nat(), from: fc.nat(), length: fc.nat(200) }),
  fc.record({
    kind: fc.constant("insert" as const),
    at: fc.nat(),
    text: fc.oneof(fc.constantFrom(...tokens), fc.string({ unit: anyCodePoint, maxLength: 12 })),
  }),
);

test(`${frames} mutated files are parsed or refused`, async () => {
  let refusedFiles = 0;
  await fc.assert(
    fc.property(fc.nat(seeds.length - 1), fc.array(mutation, { minLength: 1, maxLength: 6 }), (seed, mutations) => {
      let bytes: Uint8Array = Uint8Array.from(seeds[seed]!);
      for (const one of mutations) {
        const at = one.at % (bytes.length + 1);
        const [before, after] = [bytes.subarray(0, at), bytes.subarray(at)];
        if (one.kind === "byte") bytes = Buffer.concat([before, Buffer.from([one.value]), after.subarray(1)]);
        else if (one.kind === "cut") bytes = Buffer.concat([before, after.subarray(one.length)]);
        else if (one.kind === "insert") bytes = Buffer.concat([before, Buffer.from(one.text), after]);
        else bytes = Buffer.concat([before, bytes.subarray(one.from % bytes.length).subarray(0, one.length), after]);
      }
      const parsed = parseCreditTransfer(bytes);
      const findings = [];
      if (parsed.kind === "refused") findings.push(parsed.finding);
      else if (parsed.kind === "parsed") {
        const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", directory);
        findings.push(
          ...(checked.kind === "refused" ? checked.findings : checked.refused.map(({ finding }) => finding)),
        );
      }
      if (findings.length > 0) refusedFiles += 1;
      for (const { code, message } of findings) {
        expect(Object.keys(REASONS)).toContain(code);
        expect(message).not.toMatch(/\n| at .*:\d+/);
      }
    }),
    { numRuns: frames },
  );
  // Without enough refusals the mutations would be too mild for this test ever to fail.
  expect(refusedFiles).toBeGreaterThan(frames / 2);
});
