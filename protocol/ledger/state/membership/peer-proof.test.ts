import { expect, test } from "vitest";
import { cardOf, foundConsortium, peerProofOf, seatOf, validatorKeys } from "../../testing/consortium.ts";
import type { ActionDocument } from "../governance/action.ts";

const found = () => foundConsortium(undefined, { checksPeerKeys: true });
const keys = validatorKeys("new");
const { peerKey } = keys;
type Path = (peerProof?: string) => ActionDocument;
const rotation: Path = (peerProof) => ({
  kind: "rotate-seat",
  seat: "d-0",
  currentKey: validatorKeys("d-0").blsKey,
  ...keys,
  peerProof,
});
const admission: Path = (peerProof) => ({
  kind: "change-learners",
  admit: [{ seat: "d-0", learner: "next", peerKey, peerProof }],
  dismiss: [],
});
const follower: Path = (peerProof) => ({ kind: "set-learners", learners: [{ id: "auditor", peerKey, peerProof }] });
const newSeat = (site: string, peerProof?: string) => ({ ...seatOf(site, 1, 12), ...keys, peerProof });

test.each<[string, string | undefined, string, Path]>([
  ["a rotation", "d", "d-0", rotation],
  ["a seat's learner", "d", "d-0", admission],
  ["a learner without a seat", undefined, "auditor", follower],
  [
    "a site's new seat",
    "d",
    "d-1",
    (proof) => ({ kind: "set-seats", site: "d", members: [newSeat("d", proof)], remove: ["d-0"] }),
  ],
  ["a seat without a site", undefined, "x-1", (proof) => ({ kind: "set-members", members: [newSeat("x", proof)] })],
  [
    "a card",
    "e",
    "e-1",
    (proof) => ({ kind: "admit-site", card: cardOf("e", undefined, { seats: [newSeat("e", proof)] }) }),
  ],
])("%s needs the key's own proof for that chain, site and seat", (_, site, seat, path) => {
  const { govern } = found();
  const wrong = [
    undefined,
    peerProofOf("another", site, seat),
    peerProofOf("new", "a", seat),
    peerProofOf("new", site, "a-0"),
    peerProofOf("new", site, seat, "staging"),
  ];
  for (const proof of wrong) expect(govern(path(proof))).toContain(`${seat} needs a peerProof`);
  expect(govern(path(peerProofOf("new", site, seat)))).toBe("");
});

test("a site that sees another's new key and proof cannot register it first, nor end an epoch by trying", () => {
  const { run, bySite, ledger } = found();
  const peerProof = peerProofOf("new", "d", "d-0");
  const admit = [{ seat: "a-0", learner: "squatter", peerKey, peerProof }];
  const squatting = bySite("a", { kind: "change-learners", admit, dismiss: [] });
  expect(ledger.isAdmissibleInBlock(squatting)).toBe(false);
  expect(run(squatting)).toBe("a-0 needs a peerProof that its peer key signed for this seat, site a and chain test");
  expect(run(bySite("d", admission(peerProof)))).toBe("");
  expect(run(bySite("d", rotation()))).toBe("");
});

test("a site cannot seat the key of a learner that is not its own", () => {
  const { run, bySite, govern } = found();
  expect(govern(follower(peerProofOf("new", undefined, "auditor")))).toBe("");
  expect(run(bySite("d", rotation()))).toContain("needs a peerProof");
});
