/** The institutions and the owners of accounts, as a component under a state root (docs/reference/formats.md, Block range). */

import { z } from "zod";
import { parseCanonicalJson } from "../canonical-json.ts";
import type { InstitutionState } from "../state/chain-state.ts";
import { maxAccounts } from "../state/genesis.ts";
import { createAccountOwners } from "../trees/account-owners.ts";
import { institutionsDigest, institutionsLeaf } from "../trees/state-root.ts";
import type { Parties, PartiesProof } from "./settlement-proof-codec.ts";

export interface ProvenDirectory {
  readonly institutions: readonly InstitutionState[];
  /** Index of each account's institution. */
  readonly owners: readonly number[];
  /** The component's leaf, 32 bytes. */
  readonly leaf: Uint8Array;
  parties(of: Parties): Omit<PartiesProof, "path">;
}

/** The leaf covers the other fields of an institution. */
const schema = z.strictObject({
  institutions: z.array(
    z.looseObject({
      bic: z.string().regex(/^[A-Z0-9]{11}$/),
      key: z.string(),
      suspended: z.boolean(),
    }),
  ),
  owners: z.array(z.int().nonnegative()).max(maxAccounts),
});

/** Returns undefined if the bytes are no directory. The caller checks that `leaf` is under a trusted root. */
export function decodeDirectory(bytes: Uint8Array): ProvenDirectory | undefined {
  const { data } = schema.safeParse(parseCanonicalJson(bytes));
  if (!data) return undefined;
  const { institutions, owners } = data;
  const count = owners.length;
  const tree = createAccountOwners({ count, columns: { institution: owners } });
  const table = institutionsDigest(data);
  const prove = (account: number) => tree.prove(institutions, count, account);
  return {
    ...data,
    leaf: institutionsLeaf(table, tree.root(institutions)),
    parties: ({ debtor, creditor }) => ({
      accounts: count,
      debtor: prove(debtor),
      creditor: prove(creditor),
      institutions: table,
    }),
  };
}

export interface DirectoryProof {
  /** Input of `decodeDirectory`; empty if the reader has it. */
  readonly directory: Uint8Array;
  readonly directoryPath: Uint8Array;
}
