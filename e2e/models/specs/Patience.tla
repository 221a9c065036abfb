------------------------------- MODULE Patience -------------------------------
(***************************************************************************)
(* Checks how long a payment can wait (docs/internals/consensus.md). While *)
(* Progress shows that views end, this model has a clock: it shows that a  *)
(* correct leader's view has the time that it needs, although faulty       *)
(* leaders' empty blocks keep becoming final.                              *)
(*                                                                         *)
(* One step is one view. Times are tenths of a second since a correct      *)
(* member first held the payment, with the default parameters. Every vote  *)
(* of the three correct members is needed, as the faulty one may abstain.  *)
(* The adversary chooses each leader, who enters a view early or late, who *)
(* lacks a block or a batch, and how far it has stretched the timeouts.    *)
(***************************************************************************)
EXTENDS Integers

CONSTANTS Mutant,     \* "none", or the rule that correct members lack
          FaultyViews \* most views in a row that faulty members lead

Correct == 1..3
Delay == 1            \* longest delay of a message
Short == 2            \* minTimeout
LeastFull == 10       \* the full timeout is between these two
MostFull == IF Mutant = "timeouts-are-not-capped" THEN 100 ELSE 30
Distance == 3         \* what a leader gains by feigning to be far away
Pace == 4             \* maxPace
Overdue == 10
Resend == 10          \* a member that is not patient relays a certificate within this time
SlowReply == 10       \* how long a faulty holder can keep a request
PayloadWait == 10     \* how long a finalize vote waits for earlier payments
Never == 100000

Bound == 60 + (FaultyViews + 1) * 40

VARIABLES
  first, last, \* when the first and the last correct member entered the current view
  run,         \* views in a row that faulty members have led
  spread,      \* when the members other than member 1 hold the payment
  finalAt
vars == <<first, last, run, spread, finalAt>>

Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b
Latest(times) == Max(times[1], Max(times[2], times[3]))

HeldAt(m) == IF m = 1 THEN 0 ELSE spread
PatientAt(m) == IF Mutant = "any-final-block-counts-as-progress" THEN Never ELSE HeldAt(m) + Overdue
AllPatientAt == PatientAt(2)

(* When a member gives up at the earliest, if its timeout begins at this time. *)
GivesUpAt(m, begun) == begun + IF PatientAt(m) <= begun + Short THEN LeastFull ELSE Short

(* When the last member gets a certificate that one has at this time. A patient member sends it at once. *)
RelayedAt(time) ==
  Delay + IF Mutant = "certificates-are-relayed-late" THEN time + Resend ELSE Min(time + Resend, Max(time, AllPatientAt))

(* Fetching a block takes two round trips of asking in turn, and one for the answer. *)
BlockFetch == IF Mutant = "a-slow-peer-is-waited-for" THEN SlowReply + 2 * Delay ELSE 1 + 4 * Delay

(* A patient member asks the leader for a batch, whoever else it is asking. *)
BatchFetch(m, time) == 2 * Delay + IF PatientAt(m) <= time /\ Mutant # "the-leader-is-not-asked" THEN 0 ELSE SlowReply

-------------------------------------------------------------------------------
(* When the correct members have nullified the view at the latest. *)
NullifiedAt == Max(last, Min(spread, AllPatientAt)) + Pace + MostFull + Distance + Delay

(* The view ends for one member at any time before that, and for the others when they hear of it. *)
Leave(earliest) ==
  \E time \in {earliest, earliest + Short, NullifiedAt - 1, NullifiedAt} :
    /\ first' = time
    /\ last' \in {Max(time, last), Max(last, Min(RelayedAt(time), NullifiedAt))}

FaultyView == run < FaultyViews /\ Leave(first + 1) /\ run' = run + 1 /\ UNCHANGED <<spread, finalAt>>

Hindrances == [leader : Correct, entered : [Correct -> {first, last}], paces : {0, Pace}, fetches : {0, BlockFetch}]

(* When a correct leader's view makes the payment final; Never if it fails, or the leader lacks the payment. *)
Outcome(h) ==
  LET proposedAt == h.entered[h.leader] + Max(h.paces, h.fetches)
      arrivesAt(m) == Max(proposedAt + Delay, h.entered[m])
      notarizedAt == Delay + Latest([m \in Correct |-> arrivesAt(m) + BatchFetch(m, arrivesAt(m))])
      \* Members allow a paced leader its wait, unless its block comes sooner.
      isInTime == \A m \in Correct : notarizedAt <= GivesUpAt(m, Min(h.entered[m] + h.paces, arrivesAt(m)))
  IN IF HeldAt(h.leader) <= proposedAt /\ isInTime THEN notarizedAt + PayloadWait + Delay ELSE Never

(* The adversary makes the view fail if it can. *)
CorrectView ==
  IF \E h \in Hindrances : Outcome(h) = Never
  THEN Leave(first + Short) /\ run' = 0 /\ UNCHANGED <<spread, finalAt>>
  ELSE finalAt' \in {Outcome(h) : h \in Hindrances} /\ UNCHANGED <<first, last, run, spread>>

(* A correct creator pushes its batch to all. A faulty one gives it to member 1, which offers it when it is overdue. *)
Init ==
  /\ first \in {0, -Resend} /\ last = 0 /\ run = 0 /\ finalAt = Never
  /\ spread \in {Delay, IF Mutant = "overdue-batches-are-not-offered" THEN Never ELSE Overdue + 6 + 3 * Delay}

Next == finalAt = Never /\ (FaultyView \/ CorrectView)

PaymentIsFinalInTime == IF finalAt = Never THEN first <= Bound ELSE finalAt <= Bound
===============================================================================
