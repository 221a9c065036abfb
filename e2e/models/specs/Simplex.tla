------------------------------- MODULE Simplex -------------------------------
(***************************************************************************)
(* Checks the signing rules (docs/internals/consensus.md) over             *)
(* blocks, views and epochs, for any leader, any timing and any loss of    *)
(* messages. A correct member may cast any vote that the rules allow, at   *)
(* any time. Faulty members have signed everything from the start, which   *)
(* is the most that they can do. So the votes of correct members are the   *)
(* only state, and certificates follow from them.                          *)
(*                                                                         *)
(* tla-model-instances.ts generates the module World for each check and trace: *)
(*   Correct, Faulty   sets of members                                     *)
(*   Power             [epoch -> [member -> power]]                        *)
(*   Quorum            [epoch -> power]                                    *)
(*   Views             [epoch -> number of views]                          *)
(*   Header            [block -> [epoch, view, parent, height, closing]],  *)
(*                     every possible block; a block is a number           *)
(*   Mutant            "none", or the rule that correct members break      *)
(***************************************************************************)
EXTENDS Integers, FiniteSets, World

VARIABLES notarize, nullify, finalize
vars == <<notarize, nullify, finalize>>
(* notarize[m] and finalize[m] are blocks, nullify[m] are <<epoch, view>> pairs. *)

Genesis == 0
Blocks == DOMAIN Header
Epochs == DOMAIN Views
Turns == UNION {{<<e, v>> : v \in 1..Views[e]} : e \in Epochs}
Turn(b) == <<Header[b].epoch, Header[b].view>>
Parent(b) == Header[b].parent

(* The parent of an epoch's first block is the epoch's anchor, which belongs to the previous epoch. *)
OnAnchor(b) == IF Parent(b) = Genesis THEN TRUE ELSE Header[Parent(b)].epoch # Header[b].epoch
ParentView(b) == IF OnAnchor(b) THEN 0 ELSE Header[Parent(b)].view
FollowsClosing(b) == ~OnAnchor(b) /\ Header[Parent(b)].closing
(* A carrier only makes a closing block final, and has no height of its own. *)
IsCarrier(b) == FollowsClosing(b) /\ Header[b].closing

RECURSIVE PowerOf(_, _)
PowerOf(e, members) ==
  IF members = {} THEN 0
  ELSE LET m == CHOOSE m \in members : TRUE IN Power[e][m] + PowerOf(e, members \ {m})
(* Sets of correct members whose votes, with those of all faulty ones, make a certificate. *)
Enough == [e \in Epochs |-> {members \in SUBSET Correct : PowerOf(e, members \cup Faulty) >= Quorum[e]}]

Notarized(b) == {m \in Correct : b \in notarize[m]} \in Enough[Header[b].epoch]
Finalized(b) == {m \in Correct : b \in finalize[m]} \in Enough[Header[b].epoch]
Nullified(turn) ==
  {m \in Correct : \/ turn \in nullify[m]
                   \* Mutant: a vote names only its view, and counts in every epoch.
                   \/ Mutant = "votes-name-no-epoch" /\ \E said \in nullify[m] : said[2] = turn[2]}
    \in Enough[turn[1]]

(* An epoch begins from the last one's closing block, once this or a carrier after it is finalized. *)
RECURSIVE ClosingOf(_)
ClosingOf(b) == IF IsCarrier(b) THEN ClosingOf(Parent(b)) ELSE b
Begins(e, anchor) ==
  IF anchor = Genesis THEN e = 1
  ELSE \E b \in Blocks : Header[b].epoch = e - 1 /\ Header[b].closing /\ ClosingOf(b) = anchor /\ Finalized(b)

(* Validity that depends only on the block, not on votes. *)
IsValid(b) ==
  /\ (FollowsClosing(b) => IsCarrier(b)) \/ Mutant = "payments-behind-the-closing-block"
  /\ Header[b].height = (IF Parent(b) = Genesis THEN 0 ELSE Header[Parent(b)].height) + (IF IsCarrier(b) THEN 0 ELSE 1)

(* Rules 1 and 4. *)
CastNotarize(m, b) ==
  /\ b \notin notarize[m]
  /\ (\A other \in notarize[m] : Turn(other) # Turn(b)) \/ Mutant = "two-notarizes"
  /\ Turn(b) \notin nullify[m]
  /\ IsValid(b)
  /\ IF OnAnchor(b) THEN Begins(Header[b].epoch, Parent(b))
     ELSE Notarized(Parent(b)) \/ Finalized(Parent(b)) \/ Mutant = "parent-without-notarization"
  /\ \/ \A v \in (ParentView(b) + 1)..(Header[b].view - 1) : Nullified(<<Header[b].epoch, v>>)
     \/ Mutant = "views-skipped-without-nullification"
  /\ notarize' = [notarize EXCEPT ![m] = @ \cup {b}]
  /\ UNCHANGED <<nullify, finalize>>

(* Rule 2. *)
CastNullify(m, turn) ==
  /\ turn \notin nullify[m]
  /\ (\A b \in finalize[m] : Turn(b) # turn) \/ Mutant = "nullify-after-finalize"
  /\ nullify' = [nullify EXCEPT ![m] = @ \cup {turn}]
  /\ UNCHANGED <<notarize, finalize>>

(* Rules 2 and 3. *)
CastFinalize(m, b) ==
  /\ b \notin finalize[m]
  /\ Notarized(b) \/ Finalized(b) \/ Mutant = "finalize-without-notarization"
  /\ Turn(b) \notin nullify[m] \/ Mutant = "finalize-after-nullify"
  /\ finalize' = [finalize EXCEPT ![m] = @ \cup {b}]
  /\ UNCHANGED <<notarize, nullify>>

Init == /\ notarize = [m \in Correct |-> {}]
        /\ nullify = [m \in Correct |-> {}]
        /\ finalize = [m \in Correct |-> {}]
Next == \E m \in Correct :
          \/ \E b \in Blocks : CastNotarize(m, b) \/ CastFinalize(m, b)
          \/ \E turn \in Turns : CastNullify(m, turn)

RECURSIVE Chain(_)
Chain(b) == IF b = Genesis THEN {} ELSE {b} \cup Chain(Parent(b))
Chains == [b \in Blocks |-> Chain(b)]

(* Each height has only one final block, over all epochs. The last two lines are the facts on which this rests. *)
Safety ==
  LET notarized == {b \in Blocks : Notarized(b)}
      finalized == {b \in Blocks : Finalized(b)}
      final == {b \in UNION {Chains[f] : f \in finalized} : ~IsCarrier(b)}
  IN /\ \A x, y \in final : Header[x].height = Header[y].height => x = y
     /\ \A x, y \in notarized : Turn(x) = Turn(y) => x = y
     /\ \A x \in finalized : ~Nullified(Turn(x))
=============================================================================
