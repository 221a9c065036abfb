-------------------------------- MODULE Zones --------------------------------
(***************************************************************************)
(* Checks residency zones (docs/internals/consensus.md). A zone's batch is *)
(* ordered only with attestations of more than two thirds of the zone, and *)
(* then settles like any other. Simplex.tla shows that there is one chain, *)
(* and Coverage.tla that regions delay it only briefly.                    *)
(*                                                                         *)
(* Members fail, return and forget attestations at any time. Governance    *)
(* moves the zone. Member 1 is faulty: it attests what it does not hold.   *)
(* Any leader may be faulty, so whatever is valid may be ordered.          *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, Sequences

CONSTANT Mutant \* "none", or the rule that is broken

Members == 1..4
Faulty == {1}
Layouts == {{1, 2}, {3, 4}, {1, 2, 3, 4}}

VARIABLES
  zone,     \* the zone's members in this epoch
  up,       \* the members that run
  holds,    \* the members whose disk has the zone's batch with its private payloads
  attested, \* the members whose attestation exists
  chain,    \* final blocks: [batch, zone, holds], the last two as they were when it was ordered
  settled   \* number of settled blocks
vars == <<zone, up, holds, attested, chain, settled>>

Covers(members, of) == 3 * Cardinality(members \cap of) > 2 * Cardinality(of)
Batches(count) == {chain[height].batch : height \in 1..count}

Init == zone \in Layouts /\ up = Members /\ holds = {} /\ attested = {} /\ chain = <<>> /\ settled = 0

(* At most F members are down. *)
FailOrReturn == \E member \in Members : up' \in {Members, Members \ {member}} /\ UNCHANGED <<zone, holds, attested, chain, settled>>
Forget == attested' = {} /\ UNCHANGED <<zone, up, holds, chain, settled>>
Move == zone' \in Layouts /\ UNCHANGED <<up, holds, attested, chain, settled>>
Store == \E member \in zone \cap up : holds' = holds \cup {member} /\ UNCHANGED <<zone, up, attested, chain, settled>>
Attest ==
  \E member \in up :
    /\ member \in holds \cup Faulty \/ Mutant = "attested-without-payloads"
    /\ attested' = attested \cup {member}
    /\ UNCHANGED <<zone, up, holds, chain, settled>>

IsCertified ==
  CASE Mutant = "ordered-without-certificate" -> TRUE
    [] Mutant = "former-members-certify" -> \E layout \in Layouts : Covers(attested, layout)
    [] OTHER -> Covers(attested, zone)
Order(batch) ==
  /\ batch \notin Batches(Len(chain))
  /\ batch = "zoned" => IsCertified
  /\ chain' = Append(chain, IF batch = "zoned" THEN [batch |-> batch, zone |-> zone, holds |-> holds] ELSE [batch |-> batch])
  /\ UNCHANGED <<zone, up, holds, attested, settled>>
(* Blocks settle in order, so no payment spends a credit that is not settled. *)
Settle ==
  /\ settled < Len(chain)
  /\ Mutant = "settlement-waits-for-the-zone" /\ chain[settled + 1].batch = "zoned" => Covers(up, zone)
  /\ settled' = settled + 1
  /\ UNCHANGED <<zone, up, holds, attested, chain>>

Next == FailOrReturn \/ Forget \/ Move \/ Store \/ Attest \/ Order("zoned") \/ Order("other") \/ Settle

HeldByItsZone ==
  \A height \in 1..Len(chain) : chain[height].batch = "zoned" => Covers(chain[height].holds \cup Faulty, chain[height].zone)
(* Until a payment outside the zone has settled, its next step is possible, whatever state the zone is in. *)
OthersNeverWait == "other" \in Batches(settled) \/ ENABLED Order("other") \/ ENABLED Settle
===============================================================================
