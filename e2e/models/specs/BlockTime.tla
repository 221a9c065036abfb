------------------------------ MODULE BlockTime ------------------------------
(***************************************************************************)
(* Checks the bounds on a block's time (docs/internals/consensus.md) at    *)
(* one correct voter of four members. Times are relative to real time. The *)
(* faulty leader dates its blocks as it likes; correct leaders' clocks are *)
(* off by up to Error, and their blocks take up to Delay. The voter's own  *)
(* clock is as good as theirs. Margins for slow swarms are not modelled.   *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANT Mutant \* "none", or the rule that the voter breaks

Drift == 2
Error == 1
Delay == 3
Leaders == 1..3
Faulty == 3
Dates == -8..8

VARIABLES
  clock,  \* the error of the voter's clock
  sample  \* [leader -> how far its last block was ahead of that clock on arrival]

(* More than F leaders, so at least one correct one. *)
Corroborated(leaders) == Cardinality(leaders) > (IF Mutant = "one-leader-widens-the-bounds" THEN 0 ELSE 1)
Widened(leaders) == Mutant # "bounds-never-widen" /\ Corroborated(leaders)

(* The voter notarizes payments in a block with this date. *)
Accepts(date) ==
  LET ahead == date - clock IN
  /\ ahead <= Drift \/ Widened({l \in Leaders : ahead <= sample[l] + Drift}) \/ Mutant = "no-upper-bound"
  /\ ahead >= -Drift \/ Widened({l \in Leaders : ahead >= sample[l] - Drift}) \/ Mutant = "no-lower-bound"

Init == clock \in (-Error)..Error /\ sample = [l \in Leaders |-> 0]
Next ==
  \E l \in Leaders : \E date \in (IF l = Faulty THEN Dates ELSE (-Error - Delay)..Error) :
    sample' = [sample EXCEPT ![l] = date - clock] /\ UNCHANGED clock

TimeIsBounded == \A date \in Dates : Accepts(date) => date \in (-Drift - Error - Delay)..(Drift + Error)
SomeCorrectLeaderIsAccepted == \E l \in Leaders \ {Faulty} : Accepts(sample[l] + clock)
=============================================================================
