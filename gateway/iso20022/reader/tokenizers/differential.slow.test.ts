/** Both tokenizers give the same result for realistic documents in any spelling, whole or damaged. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../../testkit/size.ts";
import { writeFile, writeHeader } from "../../../testing/pacs008-fixtures.ts";
import { compareSpellings, compareTokenizers, type Random, respell } from "../../../testing/xml-spellings.ts";

const rounds = sized({ usual: 2_000, long: 50_000 });
const root = join(import.meta.dirname, "../../../..");
const documents = globSync(["gateway/cases/*.xml", "manifests/samples/*.xml"], { cwd: root })
  .sort()
  .map((path) => readFileSync(join(root, path), "utf8"));

/** Calls `round` with generators whose seeds a failure shows. */
async function repeat(numRuns: number, round: (random: Random) => void): Promise<void> {
  const property = fc.property(fc.noBias(fc.integer()), (seed) => {
    let state = seed;
    round((below) => {
      state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
      return Math.floor((state / 2 ** 32) * below);
    });
  });
  await fc.assert(property, { numRuns, endOnFailure: true });
}

test(`${3 * rounds} spellings give equal results`, async () => {
  const outcomes: ReturnType<typeof compareSpellings>[] = [];
  await repeat(rounds, (random) => outcomes.push(compareSpellings(documents[random(documents.length)]!, random)));
  const share = (kind: "plain" | "odd" | "damaged", readBy: string) =>
    outcomes.filter((one) => one[kind] === readBy).length / rounds;
  // Otherwise the general tokenizer would only be compared with itself.
  expect(share("plain", "fast")).toBeGreaterThan(0.7);
  expect(share("odd", "fast")).toBeGreaterThan(0.1);
  expect(share("odd", "both")).toBeGreaterThan(0.1);
  expect(share("damaged", "fast")).toBeGreaterThan(0.02);
  expect(share("damaged", "both")).toBeGreaterThan(0.1);
});

test("no spelling of a signed document is read by the fast tokenizer", async () => {
  const signature = '<ds:Signature xmlns:ds="http://www.w3.org/2000/09/xmldsig#"><ds:SignedInfo/></ds:Signature>';
  const body = writeFile({ head: "" });
  const signed = [
    `<E>${writeHeader(undefined, `<Sgntr>${signature}</Sgntr>`)}${body}</E>`,
    `<E>${writeHeader(undefined, "<Sgntr></Sgntr>")}${body}</E>`,
    `<E>${writeHeader()}${body}${signature}</E>`,
  ];
  await repeat(rounds / 10, (random) => {
    const xml = respell(signed[random(signed.length)]!, random, false);
    expect(compareTokenizers(Buffer.from(xml), random)).toBe("general");
  });
});
