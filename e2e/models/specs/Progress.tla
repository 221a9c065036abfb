------------------------------- MODULE Progress -------------------------------
(***************************************************************************)
(* Checks liveness (docs/internals/consensus.md): a payment accepted by    *)
(* one correct member becomes final, although leaders may be Byzantine and *)
(* although no leader makes blocks while there is nothing to order.        *)
(*                                                                         *)
(* Three correct members and a faulty one have equal power, and three are  *)
(* a quorum. The faulty one may help at any time, but need not. Safety is  *)
(* checked in Simplex, so here each view has at most one block. A correct  *)
(* member eventually takes every action that stays enabled: weak fairness  *)
(* applies to each rule and each member separately.                        *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANT Mutant \* "none", or what correct members fail to do

Correct == 1..3
(* The leader of the first view is faulty, that of the last is correct. *)
Faulty == {1}
Last == 2
Views == 1..Last
Leader(v) == v
Quorum == 3

VARIABLES
  view,                        \* [member -> the view it is in]
  holders,                     \* members who hold the payment
  block,                       \* [view -> "none", "empty", or "pays": it or a block before it has the payment]
  notarize, nullify, finalize, \* [view -> members who signed]
  notarized, nullified         \* views of which a correct member has the certificate
vars == <<view, holders, block, notarize, nullify, finalize, notarized, nullified>>

IsFinal(v) == Cardinality(finalize[v]) >= Quorum
PaymentIsFinal == \E v \in Views : block[v] = "pays" /\ IsFinal(v)

(* Views whose block may be the parent of this view's block; 0 for the last final block before the model starts. *)
Parents(v) == {p \in {0} \cup notarized : p < v /\ \A between \in (p + 1)..(v - 1) : between \in nullified}
Newest(v) == CHOOSE p \in Parents(v) : \A other \in Parents(v) : other <= p
Pays(p) == p > 0 /\ block[p] = "pays"

(* The member knows a reason for a block in the view. Without a reason no member proposes or times out. *)
HasReason(m, v) ==
  \/ m \in holders /\ ~Pays(Newest(v))
  \/ Newest(v) > 0 /\ ~IsFinal(Newest(v)) /\ Mutant # "unfinished-blocks-give-no-reason"
  \/ v - 1 \in nullified

(* Eventually a view has a correct leader and long enough timeouts: everything that the leader waits for arrives, and
   its proposal reaches the others before any of them times out. *)
IsTimely(v) ==
  /\ v = Last /\ Mutant # "timeouts-do-not-grow"
  /\ HasReason(Leader(v), v) \/ Mutant # "payments-are-not-shared"

-------------------------------------------------------------------------------
Share(m) ==
  /\ Mutant # "payments-are-not-shared" /\ m \notin holders
  /\ holders' = holders \cup {m}
  /\ UNCHANGED <<view, block, notarize, nullify, finalize, notarized, nullified>>

Propose(v) ==
  /\ block[v] = "none"
  /\ v \notin Faulty =>
       /\ view[Leader(v)] = v /\ HasReason(Leader(v), v)
       /\ v = Last /\ Mutant # "payments-are-not-shared" => holders = Correct
  /\ IF v \in Faulty THEN block' \in {[block EXCEPT ![v] = said] : said \in {"empty", "pays"}}
     ELSE block' = [block EXCEPT ![v] = IF Leader(v) \in holders \/ Pays(Newest(v)) THEN "pays" ELSE "empty"]
  /\ UNCHANGED <<view, holders, notarize, nullify, finalize, notarized, nullified>>

Notarize(m) ==
  LET v == view[m] IN
  /\ v \in Views /\ block[v] # "none" /\ m \notin notarize[v] \cup nullify[v]
  /\ notarize' = [notarize EXCEPT ![v] = @ \cup {m}]
  /\ UNCHANGED <<view, holders, block, nullify, finalize, notarized, nullified>>

GiveUp(m) ==
  LET v == view[m] IN
  /\ v \in Views /\ HasReason(m, v) /\ ~IsTimely(v) /\ m \notin nullify[v]
  /\ nullify' = [nullify EXCEPT ![v] = @ \cup {m}]
  /\ UNCHANGED <<view, holders, block, notarize, finalize, notarized, nullified>>

(* A certificate arrives: from enough votes of correct members, or from one of them that already has it. *)
Arrives(v, votes, certificates, least) ==
  Cardinality(votes[v]) >= least \/ (v \in certificates /\ Mutant # "certificates-are-not-shared")

(* `least` is a quorum without the faulty member's vote, and one less with it. *)
SeeNotarization(m, v, least) ==
  /\ view[m] <= v /\ Arrives(v, notarize, notarized, least)
  /\ notarized' = notarized \cup {v}
  /\ view' = [view EXCEPT ![m] = v + 1]
  /\ finalize' = IF m \in nullify[v] THEN finalize ELSE [finalize EXCEPT ![v] = @ \cup {m}]
  /\ UNCHANGED <<holders, block, notarize, nullify, nullified>>

SeeNullification(m, v, least) ==
  /\ view[m] <= v /\ Arrives(v, nullify, nullified, least)
  /\ nullified' = nullified \cup {v}
  /\ view' = [view EXCEPT ![m] = v + 1]
  /\ UNCHANGED <<holders, block, notarize, nullify, finalize, notarized>>

-------------------------------------------------------------------------------
Init ==
  /\ view = [m \in Correct |-> 1]
  /\ holders = {1}
  /\ block = [v \in Views |-> "none"]
  /\ notarize = [v \in Views |-> {}] /\ nullify = notarize /\ finalize = notarize
  /\ notarized = {} /\ nullified = {}

Next ==
  \/ \E m \in Correct :
       \/ Share(m) \/ Notarize(m) \/ GiveUp(m)
       \/ \E v \in Views : SeeNotarization(m, v, Quorum - 1) \/ SeeNullification(m, v, Quorum - 1)
  \/ \E v \in Views : Propose(v)

Fairness ==
  /\ \A m \in Correct :
       /\ WF_vars(Share(m)) /\ WF_vars(Notarize(m)) /\ WF_vars(GiveUp(m))
       /\ WF_vars(\E v \in Views : SeeNotarization(m, v, Quorum) \/ SeeNullification(m, v, Quorum))
  /\ \A v \in Views \ Faulty : WF_vars(Propose(v))

Spec == Init /\ [][Next]_vars /\ Fairness

PaymentBecomesFinal == <>PaymentIsFinal
===============================================================================
