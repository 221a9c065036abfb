------------------------------- MODULE Coverage -------------------------------
(***************************************************************************)
(* Checks settlement (docs/internals/consensus.md). A block settles once   *)
(* each required region has signed it or a later one. Members report a     *)
(* silent region, and a block with a quorum of reports takes it off the    *)
(* list. It returns to the list in the same way. So one region can be      *)
(* lost, and Byzantine votes alone degrade none.                           *)
(*                                                                         *)
(* Two of seven members are faulty, each alone in its region: they sign    *)
(* or not, and report any regions. The others share the third region.      *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, Sequences

CONSTANT Mutant \* "none", or the rule that is broken

Regions == 1..3
Faulty == {1, 2}
Correct == Regions \ Faulty
Quorum == IF Mutant = "one-vote-degrades-a-region" THEN 1 ELSE 5
(* Number of final blocks after which a region counts as silent, or as present again. *)
Enough == 2
(* Maximum number of final blocks until one is settled. *)
Wait == 7
Blocks == 9

VARIABLE chain \* final blocks in order: [signers, off]; `off` are the regions that are not required after it
Newest == Len(chain)
Off(height) == IF height = 0 THEN {} ELSE chain[height].off

Covers(height) == Regions \ Off(height - 1) \subseteq chain[height].signers
IsSettled(height) == \E later \in height..Newest : Covers(later)

Last(count) == {chain[height].signers : height \in (Newest - count + 1)..Newest}
(* Blocks that a region has not signed accumulate since the newest block with every required region. *)
Missed(region) == {height \in 1..Newest : region \notin chain[height].signers /\ \A later \in height..Newest : ~Covers(later)}
IsSilent(region) ==
  IF Mutant = "silence-counts-in-a-row"
  THEN Newest >= Enough /\ \A signers \in Last(Enough) : region \notin signers
  ELSE Cardinality(Missed(region)) >= Enough
IsBack(region) == Newest >= Enough /\ \A signers \in Last(Enough) : region \in signers

(* Correct members report what they see before the next block. The faulty ones report the regions in `named`. *)
Says(truth, region, named) == (IF truth THEN 5 ELSE 0) + (IF region \in named THEN Cardinality(Faulty) ELSE 0)
Silent(named) == {region \in Regions \ Off(Newest) : Says(IsSilent(region), region, named) >= Quorum}
Back(named) == {region \in Off(Newest) : Says(IsBack(region), region, named) >= Quorum}

Init == chain = <<>>
Next ==
  /\ Newest < Blocks
  /\ \E signing \in SUBSET Faulty, named \in SUBSET Regions :
       LET off == (Off(Newest) \cup (IF Mutant = "silent-regions-are-waited-for" THEN {} ELSE Silent(named)))
                    \ (IF Mutant = "regions-stay-degraded" THEN {} ELSE Back(named))
       IN chain' = Append(chain, [signers |-> Correct \cup signing, off |-> off])

(* Settlement always waits for a region that signs, so nothing settles without its knowledge. *)
NoDegradationByByzantineVotes == Off(Newest) \subseteq Faulty
NothingWaitsForLong == \A height \in 1..(Newest - Wait) : IsSettled(height)
RecoveredRegionIsRequired ==
  Newest > Enough /\ (\A signers \in Last(Enough + 1) : Faulty \subseteq signers) => Off(Newest) = {}
===============================================================================
