import { describe, expect, test } from "vitest";
import { signAction, testChain } from "../../testing/chain.ts";
import { type ActionDocument, closesEpoch } from "./action.ts";
import { parseTransaction } from "./transaction.ts";

describe("a governance transaction's bytes", () => {
  const transaction = (action: ActionDocument) => signAction(testChain(), action);

  test("have one encoding: no byte order mark, no broken UTF-8, no spaces, no other order", () => {
    const { bytes } = transaction({
      kind: "fund",
      institution: "QSWADEFFXXX",
      currency: "EUR",
      amount: 5,
      reference: "T2-1",
    });
    expect(parseTransaction(bytes).kind).toBe("ok");
    const bodyAt = 4 + 4 + 32 + 4;
    const respell = (spell: (body: Uint8Array) => Uint8Array) => {
      const body = spell(bytes.subarray(bodyAt, bytes.length - 96));
      const out = Buffer.concat([bytes.subarray(0, bodyAt), body, bytes.subarray(bytes.length - 96)]);
      out.writeUInt32LE(body.length, bodyAt - 4);
      return parseTransaction(new Uint8Array(out)).kind;
    };
    expect(respell((body) => body)).toBe("ok");
    expect(respell((body) => Buffer.concat([Uint8Array.of(0xef, 0xbb, 0xbf), body]))).toBe("refused");
    expect(respell((body) => Buffer.concat([body, Buffer.from(" ")]))).toBe("refused");
    for (const other of [
      '"currency":"EUR","amount":5',
      '"amount":"5","currency":"EUR"',
      '"amount":5,"b":1,"currency":"EUR"',
    ])
      expect(
        respell((body) => Buffer.from(Buffer.from(body).toString().replace('"amount":5,"currency":"EUR"', other))),
      ).toBe("refused");
    expect(respell((body) => body.map((byte, i) => (i === 9 ? 0xff : byte)))).toBe("refused");
  });

  test("are valid on one chain", () => {
    const governance = [transaction({ kind: "suspend-institution", bic: "QSWADEFFXXX" })];
    expect(testChain({ chainName: "other" }).execute([], { governance }).governance[0]?.reason).toBe(
      "it is for another chain",
    );
  });

  test("say by their kind whether they close the epoch", () => {
    const closing = ["set-members", "rotate-seat", "set-parameters", "activate-protocol", "set-governance"] as const;
    const staying = ["fund", "withdraw", "relimit", "open-account", "add-institution", "suspend-institution"] as const;
    expect(closing.map((kind) => closesEpoch({ kind }))).toEqual(closing.map(() => true));
    expect(staying.map((kind) => closesEpoch({ kind }))).toEqual(staying.map(() => false));
  });
});
