----------------------------- MODULE FinalAnswers -----------------------------
(***************************************************************************)
(* Checks that a rejection is final (docs/reference/duplicates.md). A bank *)
(* sends one file of two payments, on any day and any number of times.     *)
(* Each gateway splits it and refuses payments as it likes, or offers it   *)
(* to the netting writer. One signed copy at a time can be withheld, and   *)
(* be replayed until it expires. Consensus is one step. Restores, a        *)
(* writer's loss of its volume and changed windows are not modelled.       *)
(***************************************************************************)
EXTENDS Integers, Sequences

CONSTANT Mutant \* "none", or the rule that is broken

Window == 2  \* days for which an id is kept, a date is open and a copy is valid
Horizon == 2 \* days for which a payment can be scheduled
LastDay == Horizon + 1 + Window
Payments == {1, 2}
Cuts == {<<{1, 2}>>, <<{1}, {2}>>} \* the payments of each part

VARIABLES
  day,
  date,     \* [payment -> its settlement date]
  withheld, \* at most one signed copy
  ids,      \* the parts whose ids the ledger remembers
  writer,   \* the netting writer's record of the file: "none", "claimed", "netted" or "refused"
  waiting,  \* the payments that are pending
  paid,     \* the payments that the ledger has settled
  rejected  \* the payments whose rejection or cancellation the bank can have seen

Max(numbers) == CHOOSE n \in numbers : \A other \in numbers : n >= other
LastDate(payments) == Max({date[p] : p \in payments})
IsOpen(p) == day < date[p] + Window
Contents(copy) == copy.cut[copy.part]
Unanswered(payments) == {p \in payments : IsOpen(p)} \ (waiting \cup paid)

(* Any other document gets admi.002, which is no verdict. *)
IsWithinHorizon == LastDate(Payments) <= day + Horizon

MaySign(copy) ==
  /\ copy.part <= Len(copy.cut)
  /\ copy.refused \subseteq Contents(copy)
  /\ IsWithinHorizon \/ (Mutant = "far-dates-are-rejected" /\ copy.refused = Contents(copy))
  /\ \/ copy.part = 1
     \/ \E id \in ids : id.part = 1 /\ id.cut = copy.cut
     \/ Mutant = "parts-are-independent"
  /\ writer # "netted"

Copies == {copy \in [cut : Cuts, part : 1..2, refused : SUBSET Payments, expiry : {day + Window}] : MaySign(copy)}

(* Before it signs, a gateway reserves the id for the ledger's route. *)
Claim(copy) ==
  writer' = IF Mutant = "refusals-claim-no-id" /\ copy.refused = Contents(copy) THEN writer ELSE "claimed"

IdOf(copy) ==
  LET last == CASE Mutant = "ids-are-kept-for-one-window" -> day
                [] Mutant = "ids-are-kept-for-their-own-part" -> LastDate(Contents(copy))
                [] ~IsWithinHorizon -> day + Horizon
                [] OTHER -> LastDate(Payments)
  IN [part |-> copy.part, cut |-> copy.cut, until |-> Max({day, last}) + Window]

(* Balances and limits admit any payments that the gateway has not refused. *)
Decide(copy) ==
  \E admitted \in SUBSET (Unanswered(Contents(copy)) \ copy.refused) :
    /\ waiting' = waiting \cup admitted
    /\ rejected' = rejected \cup (Unanswered(Contents(copy)) \ admitted)
    /\ ids' = IF Mutant = "rejected-messages-use-no-id" /\ admitted = {} THEN ids ELSE ids \cup {IdOf(copy)}

(* A full share, a fence or a delegate's limit. *)
Retry(copy) ==
  /\ rejected' = IF Mutant = "retries-are-reported" THEN rejected \cup Unanswered(Contents(copy)) ELSE rejected
  /\ ids' = IF Mutant = "retries-use-the-id" THEN ids \cup {IdOf(copy)} ELSE ids
  /\ UNCHANGED waiting

Execute(copy) ==
  /\ \A id \in ids : id.part # copy.part
  /\ Decide(copy) \/ Retry(copy)
  /\ UNCHANGED <<day, withheld, paid>>

Send == \E copy \in Copies : Claim(copy) /\ Execute(copy)
Withhold == \E copy \in Copies : Claim(copy) /\ withheld' = {copy} /\ UNCHANGED <<day, ids, waiting, paid, rejected>>
Replay == \E copy \in withheld : Execute(copy) /\ UNCHANGED writer

(* The writer's refusal is not shown to the bank: a gateway first sends it to the ledger, like one of its own. *)
Net ==
  /\ writer = "none"
  /\ \A p \in Payments : date[p] <= day /\ IsOpen(p)
  /\ ids = {}
  /\ writer' \in {"netted", "refused"}
  /\ rejected' = IF Mutant = "the-writer-rejects" /\ writer' = "refused" THEN Payments ELSE rejected
  /\ UNCHANGED <<day, withheld, ids, waiting, paid>>

(* Even a gateway that first asks the ledger cannot know of a withheld copy. *)
RefuseAlone ==
  /\ Mutant = "gateways-reject"
  /\ rejected' = rejected \cup Unanswered(Payments)
  /\ UNCHANGED <<day, withheld, ids, writer, waiting, paid>>

SettleOrCancel ==
  \E p \in waiting :
    /\ waiting' = waiting \ {p}
    /\ \/ date[p] <= day /\ paid' = paid \cup {p} /\ UNCHANGED rejected
       \/ rejected' = rejected \cup {p} /\ UNCHANGED paid
    /\ UNCHANGED <<day, withheld, ids, writer>>

NextDay ==
  /\ day < LastDay
  /\ day' = day + 1
  /\ ids' = {id \in ids : id.until > day'}
  /\ withheld' = {copy \in withheld : copy.expiry > day'}
  /\ UNCHANGED <<writer, waiting, paid, rejected>>

Init ==
  /\ day = 0
  /\ date \in [Payments -> {0, Horizon, Horizon + 1}]
  /\ writer = "none"
  /\ withheld = {} /\ ids = {} /\ waiting = {} /\ paid = {} /\ rejected = {}

Next == (Send \/ Withhold \/ Replay \/ Net \/ RefuseAlone \/ SettleOrCancel \/ NextDay) /\ UNCHANGED date

Netted == IF writer = "netted" THEN Payments ELSE {}
RejectionIsFinal == rejected \cap (paid \cup Netted) = {}

(* A used id silences every later copy, so it must stand for an answer. *)
UsedIdHasAnAnswer == \A id \in ids : Unanswered(Contents(id)) \subseteq rejected
=============================================================================
