/** The banks and sites of a world, and the keys with which they and the governors sign. */
import type { Ed25519Signer } from "../../lib/keys/ed25519.ts";
import { hybridSigner } from "../../lib/keys/hybrid.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { seeded } from "../driver/testing/payment-messages.ts";

const bics = ["QSWADEFFXXX", "QSWBDEFFXXX", "QSWCDEFFXXX", "QSWDDEFFXXX"];

/** A bank's number is also that of its main account. Its second account is `pendingAccountOf` it. */
export const banks = [...bics.keys()];
export const bicOf = (bank: number): string => bics[bank] ?? "";
export const bankOf = (bic: string): number => bics.indexOf(bic);
export const ownerOf = (account: number): number => account % banks.length;

/** Banks that may be robbed, suspended or limited, or may flood. Whatever happens to them, bank 0 can pay bank 1. */
export const troubledBanks = [2, 3];

/** The second account of bank 0, which governance may make a funding account with this debit cap. */
export const funderAccount = banks.length;
export const funderLimit = 1_500;

/** With links each bank has a third account, which only `links/trade.ts` uses: a small one with this debit cap at most. */
export const tradeAccountOf = (bank: number): number => 2 * banks.length + bank;
export const isTradeAccount = (account: number): boolean => account >= tradeAccountOf(0);
export const tradeCap = 500;

const accountNames = [undefined, "second", "trade"];

/** Returns how governance names an account. */
export const accountNamed = (account: number) => ({
  institution: bicOf(ownerOf(account)),
  currency: "EUR",
  ...(account >= banks.length && { name: accountNames[Math.floor(account / banks.length)]! }),
});

export const accountOf = ({ institution, name }: { institution: string; name?: string | undefined }): number =>
  bankOf(institution) + banks.length * Math.max(0, accountNames.indexOf(name));

export const siteOf = (node: number): string => `site-${node}`;
/** Returns the node that runs a seat, which is the first number in its name. */
export const nodeOfSeat = (id: string): number => Number(/\d+/.exec(id)?.[0]);

/** `key`: the public key, hexadecimal. */
export type NamedSigner = Ed25519Signer & { readonly key: string };

export interface Keyring {
  /** Returns the same signer for the same name. */
  named(name: string): NamedSigner;
  /** Returns whether the public key came from `named`. */
  holds(key: string): boolean;
  /** Returns the signer of a public key. Throws unless it came from `named`. */
  holderOf(key: string | undefined): NamedSigner;
}

export function createKeyring(withSecondKeys: boolean): Keyring {
  const signers = new Map<string, NamedSigner>();
  return {
    named(name) {
      const known = signers.get(name);
      if (known) return known;
      const signer = hybridSigner(seeded(name), withSecondKeys ? seeded(`second ${name}`) : undefined);
      const made = { ...signer, key: toHex(signer.publicKey) };
      signers.set(name, made);
      return made;
    },
    holds: (key) => signers.values().some((each) => each.key === key),
    holderOf(key) {
      const holder = signers.values().find((each) => each.key === key);
      if (!holder) throw new Error(`nobody holds the key ${key}`);
      return holder;
    },
  };
}
