-------------------------------- MODULE Moves --------------------------------
(***************************************************************************)
(* One bank moves from shard p to q or r while it resends a payment,       *)
(* in the same message or in one with its UETR or its second reference.    *)
(* Gateways may have any earlier view of homes, and what they sign may     *)
(* execute at any later time. The hub or p may be restored. Money          *)
(* (Sweeps.tla), the hub as a home and forgotten dates are not modelled.   *)
(***************************************************************************)
EXTENDS Naturals

CONSTANT Mutant \* "none", or the rule that is broken

MaxRestores == 1
Messages == {<<"u1", "r1">>, <<"u1", "r2">>, <<"u2", "r1">>} \* each has an id of its own
Clash(a, b) == a[1] = b[1] \/ a[2] = b[2]
Targets == {"q", "r"}
Shards == Targets \cup {"p"}
Start == [step |-> 0, home |-> "p"]
Empty == [entry |-> Start, settled |-> {}, rejected |-> {}, departed |-> FALSE]

VARIABLES
  entry,     \* [chain -> the bank's entry]. Step 0: it pays in p; 1: it is moving; 2: it has moved
  settled,   \* [shard -> messages]
  pending,   \* messages that wait in p
  rejected,  \* messages that p has rejected, which uses up their ids
  told,      \* messages whose rejection the bank can have seen, unless a restore lost it
  awaits,    \* p is restored, and has not heard from the hub
  departed,  \* some packet of p says that the bank has left
  saved,     \* the newest checkpoints of the hub and of p
  published, \* [shard -> the entries in all packets for its present chain]
  signed,    \* messages that a gateway has signed for a new home
  restores,
  undone     \* restoring the newest checkpoint has undone a verdict after the move
hub == <<entry, published>>
books == <<settled, pending, rejected, told>>
recovery == <<awaits, saved, restores, undone>>
vars == <<hub, books, recovery, departed, signed>>

Init == /\ entry = [s \in Shards \cup {"h"} |-> Start] /\ published = [s \in Shards |-> {Start}]
        /\ settled = [s \in Shards |-> {}] /\ pending = {} /\ rejected = {} /\ told = {}
        /\ awaits = FALSE /\ saved = [h |-> Start, p |-> Empty] /\ restores = 0 /\ undone = FALSE
        /\ departed = FALSE /\ signed = {}

SetHome(e) == entry' = [entry EXCEPT !["h"] = e] /\ published' = [s \in Shards |-> published[s] \cup {e}]
Begin == /\ entry["h"].step = 0 /\ \E s \in Targets : SetHome([step |-> 1, home |-> s])
         /\ UNCHANGED <<books, recovery, departed, signed>>

HasLeft == entry["p"].step > 0 /\ (pending = {} \/ Mutant = "departs-with-pending-payments")
Depart == HasLeft /\ departed' = TRUE /\ UNCHANGED <<hub, books, recovery, signed>>

(* The ledger waits for the departure, and the command for the checkpoints. *)
Finish == /\ entry["h"].step = 1
          /\ Mutant = "no-checkpoint-of-the-hub" \/ saved.h.step > 0
          /\ \/ Mutant = "waits-for-no-departure"
             \/ departed /\ (Mutant = "no-checkpoint-of-the-old-home" \/ saved.p.departed)
          /\ SetHome([entry["h"] EXCEPT !.step = 2])
          /\ UNCHANGED <<books, recovery, departed, signed>>

Adopt(s) == /\ \E e \in published[s] :
                 LET follows == e.step >= entry[s].step \/ (Mutant = "follows-a-restored-hub-back" /\ e = entry["h"]) IN
                 entry' = [entry EXCEPT ![s] = IF follows THEN e ELSE @]
            /\ awaits' = (awaits /\ s # "p")
            /\ UNCHANGED <<published, books, saved, restores, undone, departed, signed>>
IsHome(s) == entry[s].home = s /\ entry[s].step # 1 /\ ~(s = "p" /\ awaits)

(* Before it signs for the new home, a gateway asks the old one for the message id and both payment ids. It need not see what waits. *)
Sign(m) ==
  /\ \E s \in Targets : IsHome(s)
  /\ Mutant = "looks-up-no-id" \/ m \notin rejected
  /\ CASE Mutant = "looks-up-no-id" -> TRUE
       [] Mutant = "looks-up-the-uetr-only" -> \A d \in settled["p"] : d[1] # m[1]
       [] OTHER -> \A d \in settled["p"] : ~Clash(m, d)
  /\ signed' = signed \cup {m} /\ UNCHANGED <<hub, books, recovery, departed>>

Accepts(s, m) == CASE Mutant = "placed-by-a-hash-of-the-uetr" -> s = (IF m[1] = "u1" THEN "p" ELSE "q")
                   [] Mutant = "placed-by-a-hash-of-the-reference" -> s = (IF m[2] = "r1" THEN "p" ELSE "q")
                   [] OTHER -> IsHome(s) /\ (s = "p" \/ m \in signed)
Execute(s, m) == /\ Accepts(s, m) /\ \A d \in settled[s] : ~Clash(m, d)
                 /\ IF s = "p" THEN /\ m \notin rejected /\ \A d \in pending : ~Clash(m, d)
                                    /\ pending' = pending \cup {m} /\ UNCHANGED settled
                    ELSE settled' = [settled EXCEPT ![s] = @ \cup {m}] /\ UNCHANGED pending
                 /\ UNCHANGED <<hub, rejected, told, recovery, departed, signed>>
(* Outside its home a message uses no id, so the answer must be a retry. *)
NotHome(m) == /\ Mutant = "not-home-is-a-rejection" /\ ~IsHome("p") /\ m \notin settled["p"] \cup pending
              /\ \A s \in Targets : m \notin settled[s]
              /\ told' = told \cup {m} /\ UNCHANGED <<hub, settled, pending, rejected, recovery, departed, signed>>
Resolve(m) == /\ m \in pending /\ pending' = pending \ {m}
              /\ \/ settled' = [settled EXCEPT !["p"] = @ \cup {m}] /\ UNCHANGED <<rejected, told>>
                 \/ rejected' = rejected \cup {m} /\ told' = told \cup {m} /\ UNCHANGED settled
              /\ UNCHANGED <<hub, recovery, departed, signed>>

StateOfP == [entry |-> entry["p"], settled |-> settled["p"], rejected |-> rejected, departed |-> HasLeft]
Checkpoint == /\ saved' \in {[saved EXCEPT !.h = entry["h"]], [saved EXCEPT !.p = StateOfP]}
              /\ UNCHANGED <<hub, books, awaits, restores, undone, departed, signed>>

RestoreHub == SetHome(saved.h) /\ UNCHANGED <<books, awaits, undone>>
(* An operator may also take a backup from before the move. Packets for the lost chain are of no use to the new one. *)
RestoreP == \E from \in {saved.p, Empty} :
  /\ entry' = [entry EXCEPT !["p"] = from.entry] /\ published' = [published EXCEPT !["p"] = {entry["h"]}]
  /\ settled' = [settled EXCEPT !["p"] = from.settled] /\ pending' = {}
  /\ rejected' = from.rejected /\ told' = told \ (rejected \ from.rejected)
  /\ awaits' = (Mutant # "restored-shard-awaits-no-hub")
  /\ undone' = (from = saved.p /\ entry["h"].step = 2 /\ <<from.settled, from.rejected>> # <<settled["p"], rejected>>)
Restore == /\ restores < MaxRestores /\ restores' = restores + 1 /\ (RestoreHub \/ RestoreP)
           /\ UNCHANGED <<saved, departed, signed>>

Next == \/ Begin \/ Depart \/ Finish \/ Checkpoint \/ Restore
        \/ \E m \in Messages : Sign(m) \/ Resolve(m) \/ NotHome(m)
        \/ \E s \in Shards : Adopt(s) \/ \E m \in Messages : Execute(s, m)

-----------------------------------------------------------------------------
PaidOnce == \A s, t \in Shards : s # t => \A a \in settled[s], b \in settled[t] : ~Clash(a, b)
RejectionIsFinal == \A s \in Shards : settled[s] \cap told = {}
(* The bank can no longer send an undone payment to the chain whose totals have it. *)
OldHomeKeepsItsVerdicts == ~undone
=============================================================================
