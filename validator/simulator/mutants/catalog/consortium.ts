/** Mutants of the rules for sites and proposals. */
import type { Mutant } from "../types.ts";

const hostile = { file: "protocol/ledger/governance/sites/hostile-site.slow.test.ts", title: "a hostile site" };
const sites = (title: string) => ({ file: "protocol/ledger/governance/sites/sites.test.ts", title });
const proposals = (title: string) => ({ file: "protocol/ledger/governance/proposals.slow.test.ts", title });
const governors = { file: "protocol/ledger/governance/governors.test.ts", title: "after any action" };
const accountability = "protocol/ledger/governance/membership/accountability.test.ts";
const edit = (file: string, search: string, replace = "false") => [
  { file: `protocol/ledger/${file}.ts`, search, replace },
];

export const consortiumMutants: readonly Mutant[] = [
  {
    name: "site lowers its power",
    breaks: "a site's power moves only towards its weight",
    edits: edit("governance/sites/limits", "to < Math.min(from, weight)"),
    test: hostile,
    failsWith: "Property failed",
  },
  {
    name: "site acts for another",
    breaks: "a site changes only itself",
    edits: edit("governance/sites/limits", "action.site !== site.name"),
    test: hostile,
    failsWith: "Property failed",
  },
  {
    name: "site takes another's seat",
    breaks: "seats and their names belong to one site",
    edits: edit("governance/sites/limits", "siteOfSeat(sites, set, seat) !== site"),
    test: hostile,
    failsWith: "Property failed",
  },
  {
    name: "site enters a zone",
    breaks: "zones need governance",
    edits: edit("governance/sites/limits", "!sameZones(seat.zones, zones)"),
    test: hostile,
    failsWith: "Property failed",
  },
  {
    name: "site regains slashed power",
    breaks: "slashing lowers a site's weight",
    edits: edit("governance/sites/changes", "region.weight - lost", "region.weight"),
    test: sites("that was slashed"),
  },
  {
    name: "site outruns evidence",
    breaks: "a site answers for the power that a key held",
    edits: edit("governance/membership/accountability", "powerIn(liable) < liability.power"),
    test: { file: accountability, title: "however it moves its weight" },
    failsWith: "Property failed",
  },
  {
    name: "site pushes out a misused key",
    breaks: "former keys are not forgotten early",
    edits: edit("governance/membership/accountability", "own.length > most"),
    test: { file: accountability, title: "cannot push" },
  },
  {
    name: "site sheds its demotion",
    breaks: "scores follow a site's weight",
    edits: edit(
      "governance/set-change-rules",
      "inheritStandings(to.reputation, from.set, set, isShared)",
      "to.reputation",
    ),
    test: { file: accountability, title: "keeps its demotion" },
    failsWith: "Property failed",
  },
  {
    name: "operator rotates every seat unapproved",
    breaks: "more than F a day needs the owner",
    edits: edit("governance/sites/key-approval", "recent <= fault", "true"),
    test: { file: "protocol/ledger/governance/sites/key-approval.test.ts", title: "at most F power in a day" },
  },
  {
    name: "operator frames approved seats",
    breaks: "an unapproved key convicts only itself",
    edits: edit("governance/set-change-rules", "isApproved(sole.keyApproval, keys)", "true"),
    test: { file: accountability, title: "framed by a thief" },
  },
  {
    name: "site card replayed",
    breaks: "a card admits once",
    edits: edit("governance/sites/admission", "usedCards.includes(id)"),
    test: sites("is not replayed"),
  },
  {
    name: "site expelled without a handover",
    breaks: "more than F of the old set sign for the next",
    edits: edit("governance/sites/changes", "quorum <= fault"),
    test: sites("readers of proofs"),
  },
  {
    name: "site left behind unasked",
    breaks: "a version waits for the sites",
    edits: edit("state/protocol-version", "awaitedSites(protocol, sites).length === 0", "true"),
    test: sites("version 9"),
  },
  {
    name: "threshold above the keys",
    breaks: "proven keys reach the threshold",
    edits: edit("governance/governors", "threshold > keys.length"),
    test: governors,
    failsWith: "Property failed",
  },
  {
    name: "governor's proof never expires",
    breaks: "proven keys reach the threshold",
    edits: edit("state/governance/key-proof", "time >= expiresAt"),
    test: governors,
    failsWith: "Property failed",
  },
  {
    name: "proposal outlives its governors",
    breaks: "a change of the governors ends open proposals",
    edits: edit("governance/proposals", "governorsDigest(before) === governorsDigest(state.governance)", "true"),
    test: proposals("ends open proposals for good"),
  },
  {
    name: "withdrawn signature counts",
    breaks: "no replay brings a withdrawn approval back",
    edits: edit("governance/proposals", "!isWithdrawn(governance, id, key)", "true"),
    test: proposals("a replaced proposal"),
  },
  {
    name: "cancellation forgotten",
    breaks: "no replay brings a cancelled proposal back",
    edits: edit("governance/proposals", "= rememberEnding(state, id, ending, time)", "= state"),
    test: proposals("a replaced proposal"),
  },
  {
    name: "reference booked twice",
    breaks: "a reference funds once",
    edits: edit("governance/banks/funding-references", "return isUsed", "return false"),
    test: proposals("a replaced proposal"),
  },
  {
    name: "revocation shares its room",
    breaks: "routine proposals block no revocation",
    edits: edit("governance/proposals", "isUrgentAction(each.action) === isUrgentAction(action)", "true"),
    test: proposals("full rooms"),
  },
  {
    name: "execution ignores silent seats",
    breaks: "a change of the set leaves a live quorum",
    edits: edit("governance/execution", "!waivesLiveQuorum(action)"),
    test: { file: "protocol/ledger/governance/membership/live-quorum.test.ts", title: "while a site is silent" },
  },
  {
    name: "leader's report believed",
    breaks: "voters compare a closing block with the members that they see",
    edits: [
      {
        file: "validator/driver/voting/next-quorum-check.ts",
        search: " || check(closing, silentSeats(), header)",
        replace: "",
      },
    ],
    test: { file: "validator/driver/voting/next-quorum-check.slow.test.ts", title: "gets no votes for an expulsion" },
  },
  {
    name: "revocation limited to F",
    breaks: "governance can revoke any validator's key",
    edits: edit("governance/membership/validator-set-changes", "if (isRevocation &&", "if (false &&"),
    test: { file: "protocol/ledger/governance/membership/live-quorum.test.ts", title: "three sites revoke" },
  },
  {
    name: "proposal room unlimited",
    breaks: "a key has eight open proposals",
    edits: edit("governance/proposals", "own.length > maxOpenPerKey"),
    test: proposals("only its own room"),
  },
  {
    name: "block judged by a fresh cancellation",
    breaks: "all members judge a block alike",
    edits: edit("governance/proposals", 'remembers(state, "closings", id)', "checkNotEnded(state, id)"),
    test: proposals("at most one epoch"),
  },
];
