import { expect, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { runReference } from "./reference-run.ts";
import { receiptTable } from "./state/receipt-codes.ts";
import { acceptingCrypto as crypto, rulesOfTwo } from "./testing/chain.ts";

// A release with other made-up payments cannot be compared with the one before it, so they change only on purpose.
test("the reference day and its result stay as they are", () => {
  expect(runToCompletion(runReference(1, { crypto }))).toMatchInlineSnapshot(`
    {
      "input": "6d2f9c063cccae92f6716706dcfbedcf09261d96fea8c69380243d70cb18a2e9",
      "root": "6a82bcca01401ab4cfe9ec1c7673382ee37b4c533ac47d8f7bd56b8d102cc736",
    }
  `);
});

test("most payments settle, and the others take the ledger's other paths", () => {
  const counts: Record<string, number> = {};
  runToCompletion(
    runReference(1, { crypto }, ({ messages, resolutions }) => {
      for (const code of [...messages.flatMap(({ codes }) => [...codes]), ...resolutions.map(({ code }) => code)]) {
        const { name } = receiptTable[code]!;
        counts[name] = (counts[name] ?? 0) + 1;
      }
    }),
  );
  expect(counts).toMatchInlineSnapshot(`
    {
      "atomic-abort": 159,
      "day-closed": 1,
      "day-limit": 38,
      "delegate-limit": 38,
      "duplicate-payment": 23,
      "held": 17,
      "insufficient-funds": 155,
      "not-allowed": 6,
      "queued": 10,
      "repeated-in-message": 4,
      "settled": 1603,
      "timed-out": 16,
      "wrong-currency": 36,
    }
  `);
});

test("other rules give another root for the same input", () => {
  const changed = new Map([[1, rulesOfTwo.get(2)!]]);
  const [own, other] = [undefined, changed].map((rules) => runToCompletion(runReference(1, { crypto, rules })));
  expect(other!.input).toBe(own!.input);
  expect(other!.root).not.toBe(own!.root);
});

test("results under two protocol versions are not compared", () => {
  const [one, two] = [1, 2].map((version) => runToCompletion(runReference(version, { crypto, rules: rulesOfTwo })));
  expect(two!.input).not.toBe(one!.input);
});
