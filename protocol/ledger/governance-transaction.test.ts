import { describe, expect, test } from "vitest";
import { zeroDigest } from "../consensus/types.ts";
import {
  type ActionDocument,
  buildTransaction,
  closesEpoch,
  parseTransaction,
  signAlso,
} from "./governance-transaction.ts";
import { governor, type TestChain, testChain } from "./testing/chain.ts";

const hex = (n: number, bytes: number) => n.toString(16).padStart(2 * bytes, "0");

describe("a governance transaction's bytes", () => {
  const transaction = (action: ActionDocument) => buildTransaction(testChain().chainId, 0, action, [governor]);

  test("have one encoding: no byte order mark, no broken UTF-8, no spaces, no other order", () => {
    const { bytes } = transaction({ kind: "suspend-institution", bic: "QSWADEFFXXX" });
    expect(parseTransaction(bytes).kind).toBe("ok");
    const bodyAt = 4 + 4 + 32 + 8 + 4;
    const respell = (spell: (body: Uint8Array) => Uint8Array) => {
      const body = spell(bytes.subarray(bodyAt, bytes.length - 68));
      const out = Buffer.concat([bytes.subarray(0, bodyAt), body, bytes.subarray(bytes.length - 68)]);
      out.writeUInt32LE(body.length, bodyAt - 4);
      return parseTransaction(new Uint8Array(out)).kind;
    };
    expect(respell((body) => body)).toBe("ok");
    expect(respell((body) => Buffer.concat([Uint8Array.of(0xef, 0xbb, 0xbf), body]))).toBe("refused");
    expect(respell((body) => Buffer.concat([body, Buffer.from(" ")]))).toBe("refused");
    expect(respell(() => Buffer.from('{"kind":"suspend-institution","bic":"QSWADEFFXXX"}'))).toBe("refused");
    expect(respell(() => Buffer.from('{"bic":"QSWADEFFXXX","kind":"suspend-institution","x":1}'))).toBe("refused");
    expect(respell((body) => body.map((byte, i) => (i === 9 ? 0xff : byte)))).toBe("refused");
  });

  test("need k distinct keys of the set, for this chain, at the sequence the chain is at", () => {
    const known = new Map([
      [hex(1, 32), 1],
      [hex(2, 32), 2],
    ]);
    const verify = (key: Uint8Array, _: Uint8Array, signature: Uint8Array) =>
      known.get(Buffer.from(key).toString("hex")) === signature[0];
    const keys = [hex(1, 32), hex(2, 32), hex(3, 32)];
    const governance = { threshold: 2, keys };
    const chain = testChain({ governance }, { verify });
    const suspend = { kind: "suspend-institution", bic: "QSWADEFFXXX" } as const;
    const sign = (key: number, mark: number) => ({ key, sign: () => new Uint8Array(64).fill(mark) });
    const isGranted = (chainId: TestChain["chainId"], ...signers: Parameters<typeof buildTransaction>[3]) =>
      chain.execute([], { governance: [buildTransaction(chainId, 0, suspend, signers)] }).governance[0]?.granted;
    expect(isGranted(chain.chainId, sign(0, 1))).toBe(false);
    expect(isGranted(chain.chainId, sign(0, 1), sign(1, 1))).toBe(false);
    expect(isGranted(chain.chainId, sign(0, 1), sign(0, 1))).toBe(false);
    expect(isGranted(chain.chainId, sign(0, 1), sign(7, 2))).toBe(false);
    expect(isGranted(zeroDigest, sign(0, 1), sign(1, 2))).toBe(false);
    expect(isGranted(chain.chainId, sign(0, 1), sign(1, 2))).toBe(true);
    expect(isGranted(chain.chainId, sign(0, 1), sign(1, 2))).toBe(false);
  });

  test("take further signatures, and keep those that are there", () => {
    const mark = (key: number, fill: number) => ({ key, sign: () => new Uint8Array(64).fill(fill) });
    const action: ActionDocument = { kind: "suspend-institution", bic: "QSWADEFFXXX" };
    const { chainId } = testChain();
    const first = buildTransaction(chainId, 3, action, [mark(2, 9)]).bytes;
    const both = signAlso(first, [mark(0, 7), mark(2, 8)]);
    expect(both).toEqual(buildTransaction(chainId, 3, action, [mark(0, 7), mark(2, 8)]).bytes);
    expect(signAlso(first, [])).toEqual(first);
    expect(signAlso(first.subarray(1), [mark(0, 7)])).toBeUndefined();
  });

  test("say by their kind whether they close the epoch", () => {
    const closing = ["set-members", "rotate-seat", "set-parameters", "activate-protocol", "set-governance"] as const;
    const staying = ["fund", "withdraw", "relimit", "open-account", "add-institution", "suspend-institution"] as const;
    expect(closing.map((kind) => closesEpoch({ kind }))).toEqual(closing.map(() => true));
    expect(staying.map((kind) => closesEpoch({ kind }))).toEqual(staying.map(() => false));
  });
});
