-------------------------------- MODULE Replay --------------------------------
(***************************************************************************)
(* Replays what the shipped validators signed in a simulated world. Each   *)
(* line must be a step of Simplex. Any other line has no successor,        *)
(* which TLC reports as a deadlock.                                        *)
(* The module Trace is written for each world (votes-to-tla-trace.ts):                 *)
(*   Steps   sequence of [rule, member, of]                                *)
(***************************************************************************)
EXTENDS Simplex, Sequences, Trace
VARIABLE line

Allowed(step) ==
  CASE step.rule = "notarize" -> CastNotarize(step.member, step.of)
    [] step.rule = "nullify" -> CastNullify(step.member, step.of)
    [] step.rule = "finalize" -> CastFinalize(step.member, step.of)

ReplayInit == Init /\ line = 1
ReplayNext ==
  \/ line <= Len(Steps) /\ Allowed(Steps[line]) /\ line' = line + 1
  \/ line > Len(Steps) /\ UNCHANGED <<vars, line>>
===============================================================================
