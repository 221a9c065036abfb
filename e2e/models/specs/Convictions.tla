----------------------------- MODULE Convictions -----------------------------
(***************************************************************************)
(* Checks what follows from evidence (docs/internals/consensus.md). A step *)
(* is one final block; Simplex.tla shows that all members agree on it, and *)
(* that only empty carriers follow a closing block. Seats have power 1 or  *)
(* 0. Evidence may come against more than F of them, and several at once.  *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANT Mutant \* "none", or the rule that is broken

Offenders == 1..3

VARIABLES
  voters,  \* the seats with power in this epoch
  before,  \* the same in the previous epoch
  leaders, \* the seats from which this epoch's leaders are drawn
  proven,  \* the seats against which a final block has evidence
  closed   \* number of epochs that evidence has closed

F(seats) == (Cardinality(seats) - 1) \div 3

RECURSIVE Slash(_, _)
Slash(seats, convicted) ==
  IF convicted = {} \/ Mutant = "power-is-never-taken" THEN seats
  ELSE LET one == CHOOSE seat \in convicted : TRUE
           rest == seats \ {one}
           bearable == /\ F(rest) >= 1 \/ Mutant = "power-is-always-taken"
                       /\ Cardinality(voters \ rest) <= F(voters) \/ Mutant = "any-power-moves"
       IN Slash(IF bearable THEN rest ELSE seats, convicted \ {one})

NextEpoch(convicted) ==
  /\ before' = voters
  /\ voters' = Slash(voters, convicted)
  /\ leaders' = IF Mutant = "convicted-members-lead" THEN voters' ELSE voters' \ convicted

Evidence(against) ==
  /\ against \cap proven = {} \/ Mutant = "evidence-counts-again"
  /\ proven' = proven \cup against
  /\ IF Mutant = "evidence-closes-no-epoch" THEN UNCHANGED <<voters, before, leaders, closed>>
     ELSE NextEpoch(proven \cup against) /\ closed' = closed + 1

Init == voters \in {1..size : size \in 4..10} /\ before = voters /\ leaders = voters /\ proven = {} /\ closed = 0
Next ==
  \/ \E against \in (SUBSET Offenders) \ {{}} : Evidence(against)
  \/ NextEpoch(proven) /\ UNCHANGED <<proven, closed>>

ConvictedLeadNoView == leaders \cap proven = {} /\ leaders # {}
SetBearsTheChange == F(voters) >= 1 /\ Cardinality(before \ voters) <= F(before)
PowerIsKeptOnlyIfNeeded == voters \cap proven # {} => Cardinality(voters) = 4 \/ Cardinality(before \ voters) = F(before)
OneEpochPerOffender == closed <= Cardinality(proven)
==============================================================================
