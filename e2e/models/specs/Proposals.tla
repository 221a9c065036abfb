------------------------------ MODULE Proposals ------------------------------
(***************************************************************************)
(* Checks the life of a proposal (docs/decisions/governance.md). Two       *)
(* proposals fund under one reference. A signature is public and stays     *)
(* valid, so anyone may submit any of them at any time, as approvals or as *)
(* a decision. The first proposal expires; the second outlives it.         *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANT Mutant \* "none", or the rule that is broken

Keys == 1..3
Proposals == {"first", "second"}

VARIABLES
  governors, \* [keys, threshold]
  approvals, \* the keys whose approval of each proposal is recorded
  withdrawn, \* the pairs <<proposal, key>> that the chain remembers
  ended,     \* the proposals that it remembers as executed, cancelled or lapsed
  booked,    \* whether it remembers the reference
  expired,   \* the proposals whose time has passed
  seen       \* what the governors were told; no rule reads it

Unless(mutant, set) == IF Mutant = mutant THEN {} ELSE set
Open == {p \in Proposals : approvals[p] # {}}
Undecided(p) == p \notin ended \cup Unless("expiry-is-ignored", expired)
Standing(p, signers, gone) == {k \in signers : <<p, k>> \notin gone}
Close(some) == approvals' = [p \in Proposals |-> IF p \in some THEN {} ELSE approvals[p]]

Approve(p, k) ==
  /\ Undecided(p) /\ <<p, k>> \notin Unless("approvals-can-be-replayed", withdrawn)
  /\ approvals' = [approvals EXCEPT ![p] = @ \cup {k}]
  /\ UNCHANGED <<governors, withdrawn, ended, booked, expired, seen>>

Withdraw(p, k) ==
  /\ Undecided(p)
  /\ approvals' = [approvals EXCEPT ![p] = @ \ {k}]
  /\ withdrawn' = withdrawn \cup {<<p, k>>}
  /\ seen' = [seen EXCEPT !.withdrawn = @ \cup {<<p, k>>}]
  /\ UNCHANGED <<governors, ended, booked, expired>>

Cancel(p) ==
  /\ Undecided(p) /\ Close({p})
  /\ ended' = ended \cup (IF p \in Open THEN {p} ELSE Unless("only-open-proposals-are-cancelled", {p}))
  /\ seen' = [seen EXCEPT !.over = @ \cup {p}]
  /\ UNCHANGED <<governors, withdrawn, booked, expired>>

\* The ledger may refuse the action for reasons of its own.
Decide(p, signers, granted) ==
  /\ Undecided(p) /\ Close({p})
  /\ Cardinality(Standing(p, signers, Unless("decisions-carry-withdrawn-signatures", withdrawn))) >= governors.threshold
  /\ granted => ~booked
  /\ booked' = (booked \/ granted)
  /\ ended' = ended \cup (IF granted THEN {p} ELSE Unless("refused-proposals-go-on", {p}))
  /\ seen' = [seen EXCEPT
       !.over = @ \cup {p},
       !.fundings = IF granted THEN @ + 1 ELSE @,
       !.revived = p \in seen.over,
       !.unwanted = Cardinality(Standing(p, signers, seen.withdrawn)) < governors.threshold]
  /\ UNCHANGED <<governors, withdrawn, expired>>

\* A key may leave and return.
ChangeGovernors(next) ==
  /\ next # governors /\ governors' = next
  /\ Close(Open)
  /\ ended' = ended \cup Unless("lapsed-proposals-are-only-dropped", Open)
  /\ withdrawn' = {w \in withdrawn : w[2] \in next.keys \/ Mutant # "withdrawals-leave-with-their-key"}
  /\ seen' = [seen EXCEPT !.over = @ \cup Open]
  /\ UNCHANGED <<booked, expired>>

Expire(p) ==
  /\ expired' = expired \cup {p} /\ Close({p})
  /\ ended' = ended \ {p}
  /\ withdrawn' = {w \in withdrawn : w[1] # p}
  /\ booked' = (booked /\ Mutant # "references-expire-with-proposals")
  /\ seen' = [seen EXCEPT !.over = @ \cup {p}]
  /\ UNCHANGED governors

Sets == {[keys |-> Keys, threshold |-> 2], [keys |-> {1, 2}, threshold |-> 1]}

Init ==
  /\ governors \in Sets /\ approvals = [p \in Proposals |-> {}]
  /\ withdrawn = {} /\ ended = {} /\ booked = FALSE /\ expired = {}
  /\ seen = [withdrawn |-> {}, over |-> {}, fundings |-> 0, revived |-> FALSE, unwanted |-> FALSE]
Next ==
  \/ \E p \in Proposals :
       \/ \E k \in governors.keys : Approve(p, k) \/ Withdraw(p, k)
       \/ \E signers \in SUBSET governors.keys, granted \in BOOLEAN : Decide(p, signers, granted)
       \/ Cancel(p)
  \/ \E next \in Sets : ChangeGovernors(next)
  \/ Expire("first")

AnEndIsFinal == ~seen.revived /\ Open \cap seen.over = {}
AWithdrawalIsFinal == ~seen.unwanted /\ \A w \in seen.withdrawn : w[2] \notin approvals[w[1]]
AReferenceFundsOnce == seen.fundings <= 1
DueProposalsCanExecute ==
  \A p \in Open : Cardinality(approvals[p]) >= governors.threshold =>
    approvals[p] \subseteq governors.keys /\ ENABLED Decide(p, approvals[p], FALSE)
==============================================================================
