------------------------------- MODULE TimeGap -------------------------------
(***************************************************************************)
(* Checks long gaps in block time (docs/internals/consensus.md) with three *)
(* correct members and a faulty one, which votes for everything and dates  *)
(* its blocks as it likes. The chain stands at 0. Each clock shows 0 or a  *)
(* date beyond the bound. BlockTime has the bounds within one date; here   *)
(* a member accepts any block that is not ahead of its clock.              *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANT Mutant \* "none", or the rule that correct members break

Correct == 1..3
MaxGap == 2
Far == 5
Dates == 0..Far

VARIABLES
  chain,     \* the newest block's time
  clock,     \* [member -> its date]
  confirmed  \* [member -> the date that its operator named, or -1]

Covers(m, date) == IF Mutant = "any-date-confirms" THEN confirmed[m] >= 0 ELSE confirmed[m] = date
MayReach(m, date) == date - chain <= MaxGap \/ Covers(m, date)

(* With the faulty leader, one correct leader is more than F power. *)
PeersShow(m, date) == \E l \in Correct \ {m} : clock[l] - chain <= MaxGap /\ date <= clock[l]

Votes(m, date) ==
  /\ date <= clock[m]
  /\ MayReach(m, date)
  /\ MayReach(m, clock[m]) \/ PeersShow(m, date) \/ Mutant = "only-the-step-is-bounded"

Init == chain = 0 /\ clock \in [Correct -> {0, Far}] /\ confirmed = [m \in Correct |-> -1]
Confirm ==
  \E m \in Correct, date \in Dates :
    confirmed[m] # Far /\ confirmed' = [confirmed EXCEPT ![m] = date] /\ UNCHANGED <<chain, clock>>
Block ==
  \E date \in chain..Far :
    Cardinality({m \in Correct : Votes(m, date)}) >= 2 /\ chain' = date /\ UNCHANGED <<clock, confirmed>>
Next == Confirm \/ Block \/ UNCHANGED <<chain, clock, confirmed>>

Confirmers == {m \in Correct : confirmed[m] = Far /\ clock[m] = Far}
OnlyAQuorumMovesTime == chain > 0 => Cardinality(Confirmers) >= 2
ConfirmersVote == \A m \in Confirmers : Votes(m, Far)
=============================================================================
