/** Checks that a residency zone holds its payments before they are ordered. */
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * A correct member attests only what its disk has. It notarizes a zone's batch only if the certificate names more than
 * two thirds of the zone's power, counting only faulty members and those that did attest it.
 */
export function checkZoneCertificates({ facts, blocks, correct }: History): readonly Violation[] {
  const attested = new Set<string>();
  const violations: Violation[] = [];
  for (const fact of facts) {
    const report = (detail: string) => violations.push({ rule: "zone certificate", detail, at: fact.at });
    if (fact.kind === "attested") {
      attested.add(`${fact.node} ${fact.batch}`);
      if (!fact.isHeld) report(`${fact.node} attested ${shortHash(fact.batch)} without holding it`);
    }
    if (fact.kind !== "notarized-in-zone") continue;
    const powerOf = (seats: Iterable<number>) => [...seats].reduce((sum, seat) => sum + (fact.zone[seat] ?? 0), 0);
    for (const { digest, zone, certificate } of blocks.get(fact.block)?.body.batches ?? []) {
      const holds = (node = -1) => !correct.includes(node) || attested.has(`${node} ${digest}`);
      const holders = certificate?.signers.filter((seat) => holds(fact.nodes[seat]));
      if (zone !== "" && 3 * powerOf(holders ?? []) <= 2 * powerOf(fact.zone.keys()))
        report(`${fact.node} notarized ${shortHash(digest)}, which too little of its zone has attested`);
    }
  }
  return violations;
}
