/** Creates the chains of the figure `hub`, and links them in as few blocks as possible. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { sweepIntervalMs } from "../../protocol/ledger/state/links/timing.ts";
import { banksAt, LinkedChains } from "../../protocol/ledger/testing/linked-chains.ts";

const linksPerBlock = 50;

/** Shards whose own cost counts. The others share their checks of the hub's certificates, to shorten the run. */
export const isSampled = (shard: number): boolean => shard % 10 === 0;

function createSharedCheck(): typeof signatureChecks.verifyCertificate {
  const verdicts = new Map<string, boolean>();
  return (certificate, config) => {
    const key = `${certificate.block} ${toHex(certificate.signature)}`;
    if (!verdicts.has(key)) verdicts.set(key, signatureChecks.verifyCertificate(certificate, config));
    return verdicts.get(key)!;
  };
}

/** Returns chains on which each bank's money is at home. `homes`: by bank. */
export function linkChains(names: readonly string[], homes: readonly string[], openingBalance: number): LinkedChains {
  const linked = new LinkedChains([], banksAt(homes, openingBalance));
  const sharedCheck = createSharedCheck();
  const actions = names.map((name, i) => linked.create(name, isSampled(i) ? undefined : sharedCheck));
  while (actions.length > 0) linked.execute(hubName, [], actions.splice(0, linksPerBlock));
  // A large directory takes several packets, each of a later height.
  for (let lacking = names; lacking.length > 0;) {
    linked.execute(hubName);
    const proof = linked.proof(hubName);
    for (const name of lacking) {
      const [receipt] = linked.execute(name, [linked.packet(hubName, name, undefined, proof)]);
      if (receipt !== "packet-taken") throw new Error(`${name} gave the hub's directory the receipt ${receipt}`);
    }
    lacking = lacking.filter((name) => !linked.balance(name, homes.indexOf(name)));
  }
  // The hub takes a shard's packets only once a sweep has reported that it has the directory.
  linked.now += sweepIntervalMs(linked.ledger(names[0]!).state.links!);
  for (const name of names) linked.execute(name);
  return linked;
}
