/** Chooses who pays a load. A site of a consortium has only its own banks' keys, and a chain may have any currencies. */
import { parseReference } from "../../../lib/keys/key-reference-parser.ts";
import { type Currency, currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import type { GetDirectoryResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { money } from "../../output/money.ts";
import type { LiveSwarm } from "../observer.ts";
import type { ValidatorLink } from "../validator-status-stream.ts";

/** The parts of a swarm that a load needs. */
export interface LoadTarget {
  readonly view: LiveSwarm;
  /** Returns the ed25519 seeds, hexadecimal, of institutions that bring no key, by BIC; "" is the operator's. */
  readonly seeds: () => Promise<ReadonlyMap<string, string>>;
}

export interface Payer {
  readonly institution: number;
  readonly bic: string;
  readonly currency: Currency;
  /** Index of its account. */
  readonly debtor: number;
  /** Indexes of the other institutions' accounts in the currency, at least one. */
  readonly creditors: readonly number[];
}

/** Minor units of each payment. */
export const loadAmount = 1;

export const describePayments = ({ bic, currency }: Payer): string =>
  `${money(loadAmount, currency.code)} at a time from ${bic}`;

/** Prefers a validator that answers. Throws if there is none at all. */
export function chooseLink({ links, state }: LiveSwarm): ValidatorLink {
  const answers = ({ seat }: ValidatorLink) => state.seats().some((each) => each.seat.name === seat && each.reachable);
  const link = links.find(answers) ?? links[0];
  if (!link) throw new Error("the swarm has no validators");
  return link;
}

/** Finds the first institution that has a key here, and funds in a currency of another. Rejects if there is none. */
export async function findPayer({ view, seeds }: LoadTarget): Promise<Payer> {
  const { settlement } = chooseLink(view);
  const [directory, keys] = await Promise.all([settlement.getDirectory({}), seeds()]);
  const signers = directory.institutions.filter(({ bic, suspended }) => !suspended && holdsSeed(keys.get(bic) ?? ""));
  if (signers.length === 0) throw new Error("no active institution has a key here, other than in a device");
  for (const { index: institution, bic } of signers) {
    const { accounts } = await settlement.getAccounts({ institution });
    for (const account of accounts.filter(({ available }) => available > 0n)) {
      const currency = currencyOf(account.currency);
      const creditors = listCreditors(directory, institution, account.currency);
      if (currency && !currency.isFormer && creditors.length > 0)
        return { institution, bic, currency, debtor: account.index, creditors };
    }
  }
  const bics = signers.map(({ bic }) => bic).join(", ");
  throw new Error(`no institution with a key here (${bics}) has funds in a currency that it shares with another`);
}

/** A key file may instead name a key in a device, which only the swarm's pods reach. */
function holdsSeed(keyFile: string): boolean {
  const read = parseReference(keyFile);
  return read.kind === "ok" && read.reference.kind === "seed";
}

function listCreditors({ institutions, accounts }: GetDirectoryResponse, payer: number, code: string): number[] {
  const mayReceive = (institution: number) => institution !== payer && !institutions[institution]?.suspended;
  // Money on a funding account has left the banks, and raises what its funder may confirm.
  return accounts
    .filter((each) => each.currency === code && !each.funding && mayReceive(each.institution))
    .map(({ index }) => index);
}
