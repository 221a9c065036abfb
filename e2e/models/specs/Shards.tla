------------------------------- MODULE Shards -------------------------------
(***************************************************************************)
(* A hub h, the shards p and q, and the banks A and B. A bank pays only in *)
(* its home, and is credited wherever it is paid. Links carry running      *)
(* totals. Banks move, chains are restored to any of their earlier states, *)
(* and banks send their messages again at any time.                        *)
(*                                                                         *)
(* A directory arrives whole, and a restore renews its links at once.      *)
(* Time, withdrawals, and links or accounts that come and go are not       *)
(* modelled, nor a shard that lies about moves. The ledger's rules are in  *)
(* protocol/ledger/links/.                                                 *)
(***************************************************************************)
EXTENDS Integers, FiniteSets

CONSTANTS
  HomeOfA, HomeOfB, \* where the banks pay at first
  Messages,         \* those that are sent, by their names in Of
  Movers, Targets,  \* the banks that may move, and where to
  MaxMoves,         \* of each bank
  Restorable,       \* the chains that may be restored
  MaxRestores,
  Capped,           \* the banks with a debit cap of 1
  Features,         \* "relimits": governance withdraws and grants those caps at will
                    \* "holds": payments wait for a verdict, and what a gateway signs may execute at any later time
                    \* "delays": sweeps wait for a later block, and a packet may arrive late or twice
                    \* "rekeys": governance gives the hub's link to q wholly new keys, without a restore
                    \* "lies": q signs whatever totals it likes
  Mutant            \* "none", or the rule that is broken

Banks == {"A", "B"}
Shards == {"p", "q"}
Chains == Shards \cup {"h"}
Peers(s) == IF s = "h" THEN Shards ELSE {"h"}
FirstHome == [A |-> HomeOfA, B |-> HomeOfB]
Opening == 1

(* TLC evaluates a record once, and a function at each use. *)
Each(F(_)) == [A |-> F("A"), B |-> F("B")]
EachLink(s, F(_)) == IF s = "h" THEN [p |-> F("p"), q |-> F("q")] ELSE [h |-> F("h")]
Zero == [A |-> 0, B |-> 0]
Cap == Each(LAMBDA b : IF b \in Capped THEN 1 ELSE 0)
Sum(amounts) == amounts.A + amounts.B
Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

(* Each message has an id of its own, and one payment of 1. Funding comes from outside, at the hub. *)
Payment(payer, payee, uetr, reference) == [payer |-> payer, payee |-> payee, uetr |-> uetr, reference |-> reference]
Of == [a1 |-> Payment("A", "B", 1, 1), a2 |-> Payment("A", "B", 2, 2), a3 |-> Payment("A", "B", 3, 3),
       sameUetr |-> Payment("A", "B", 1, 4), sameReference |-> Payment("A", "B", 4, 1),
       b1 |-> Payment("B", "A", 5, 5), b2 |-> Payment("B", "A", 6, 6), funding |-> Payment("outside", "A", 7, 7)]
Clash(m, n) == Of[m].uetr = Of[n].uetr \/ Of[m].reference = Of[n].reference
From(b, set) == IF set = {} THEN 0 ELSE Cardinality({m \in set : Of[m].payer = b})
To(b, set) == Cardinality({m \in set : Of[m].payee = b})

VARIABLES
  chain,   \* each chain's state
  saved,   \* for each chain, the state to which it will be restored, once that is chosen
  delayed, \* at most one packet that a relayer has kept
  signed,  \* the messages that a gateway has signed for a new home
  ever,    \* the messages that have settled, also on chains that are lost
  highest  \* the most that the hub has booked of a liar's totals, since the bank last was leaving it
vars == <<chain, saved, delayed, signed, ever, highest>>
Hub == chain.h

Founded(s) ==
  LET At(t, amounts) == Each(LAMBDA b : IF FirstHome[b] = t THEN amounts[b] ELSE 0)
      money(t) == At(t, Each(LAMBDA b : Opening))
      toHub == [sent |-> Zero, received |-> money(s), recovering |-> FALSE, ahead |-> {}]
      toShard(t) == [sent |-> money(t), received |-> Zero, recovering |-> FALSE, ahead |-> {},
                     reported |-> FALSE,        \* ahead is the shard's report
                     undoes |-> FALSE,          \* no packet of the shard's present chain has arrived
                     departed |-> Zero,         \* as of the newest packet
                     caps |-> At(t, Cap), credit |-> Sum(At(t, Cap)), debts |-> Zero, charged |-> Zero, disputed |-> {}] IN
  [id |-> 0,           \* counts its restores
   awaits |-> FALSE,   \* it is restored, and does not know yet which banks pay here
   row |-> Each(LAMBDA b : [moves |-> 0, home |-> FirstHome[b], from |-> "none", former |-> {}]),
   departed |-> Zero,  \* the first step of the move by which a bank has left
   cap |-> Cap, balance |-> money(s), settled |-> {}, pending |-> {}, rejected |-> {},
   link |-> EachLink(s, LAMBDA t : IF s = "h" THEN toShard(t) ELSE toHub)]

Init == /\ chain = [h |-> Founded("h"), p |-> Founded("p"), q |-> Founded("q")]
        /\ saved = [s \in Restorable |-> <<>>] /\ delayed = {} /\ signed = {} /\ ever = {} /\ highest = Zero

Moving(row) == row.moves % 2 = 1
Leaving(row, s) == Moving(row) /\ row.from = s
FirstStep(row) == IF Moving(row) THEN row.moves ELSE row.moves - 1
IsHome(row, s) == row.home = s /\ ~Moving(row)
PaysOn(s, b) == IsHome(chain[s].row[b], s) /\ ~chain[s].awaits
Free(c, b) == c.balance[b] - From(b, c.pending)
Settled == Hub.settled \cup chain.p.settled \cup chain.q.settled

-----------------------------------------------------------------------------
(* Sweeps: sweep in sweeps.ts, endRecoveries in recovery.ts, and findDepartures in execution.ts. *)

(* In this mutant no debt is swept. Each stays on the link where it arose, whose next sweeps make it up. *)
DebtsStay == Mutant = "debts-stay-on-their-link"

LostMoves(c, t) == {move \in c.link[t].ahead : move.moves > c.row[move.bank].moves}
Recovered(c) ==
  LET ends(t) == c.link[t].reported /\ (LostMoves(c, t) = {} \/ Mutant = "lost-moves-are-not-awaited")
      link == EachLink("h", LAMBDA t : IF ends(t) THEN [c.link[t] EXCEPT !.recovering = FALSE, !.reported = FALSE, !.ahead = {}] ELSE c.link[t]) IN
  [c EXCEPT !.link = link, !.awaits = @ /\ \E t \in Shards : link[t].recovering]

MayOweOldHome(c, b) == LET row == c.row[b] IN
  Moving(row) /\ row.from # "h" /\ (c.link[row.from].departed[b] # row.moves \/ b \in c.link[row.from].disputed)
Leaves(s, c, b) ==
  LET free == Free(c, b)  home == c.row[b].home IN
  CASE home = s -> 0
    [] free < 0 /\ (DebtsStay \/ Mutant = "overdrafts-stay-behind") -> 0
    [] s # "h" -> free
    [] c.link[home].recovering /\ Mutant # "sweeps-over-a-recovering-link" -> 0
    [] free < 0 /\ Moving(c.row[b]) /\ Mutant # "a-debt-leaves-during-the-move" -> 0
    [] free > 0 /\ MayOweOldHome(c, b) /\ Mutant # "money-leaves-before-the-debt-is-known" -> 0
    [] OTHER -> free

Departure(s, c, b) ==
  IF c.row[b].from = s /\ (From(b, c.pending) = 0 \/ Mutant = "departs-with-pending-payments")
  THEN FirstStep(c.row[b]) ELSE 0

Swept(s, before) ==
  LET c == IF s = "h" THEN Recovered(before) ELSE before
      out == Each(LAMBDA b : Leaves(s, c, b))
      toShard(t) == LET l == c.link[t]
                        part == Each(LAMBDA b : IF c.row[b].home = t THEN out[b] ELSE 0)
                        caps == Each(LAMBDA b : IF c.row[b].home = t THEN c.cap[b] ELSE 0) IN
        [l EXCEPT !.sent = Each(LAMBDA b : l.sent[b] + part[b]), !.debts = Each(LAMBDA b : Max(0, l.debts[b] - part[b])),
                  !.caps = Each(LAMBDA b : Max(l.caps[b], caps[b])), !.credit = Max(@, Sum(caps))]
      toHub == [c.link.h EXCEPT !.sent = Each(LAMBDA b : c.link.h.sent[b] + out[b])] IN
  [c EXCEPT !.balance = Each(LAMBDA b : c.balance[b] - out[b]), !.departed = Each(LAMBDA b : Departure(s, c, b)),
            !.link = EachLink(s, LAMBDA t : IF s = "h" THEN toShard(t) ELSE toHub)]

(* A block makes c the state of s. A change of homes never waits for the next sweep. *)
Block(s, c) == \/ chain' = [chain EXCEPT ![s] = Swept(s, c)]
               \/ "delays" \in Features /\ c.row = chain[s].row /\ c.cap = chain[s].cap /\ chain' = [chain EXCEPT ![s] = c]

-----------------------------------------------------------------------------
(* Packets: followHub and followShard in sweeps.ts, adoption.ts and judgement.ts. *)

Packet(t, s) == LET c == chain[t]  l == c.link[s] IN
  [from |-> t, id |-> c.id, to |-> s, toId |-> chain[s].id, totals |-> l.sent, row |-> c.row, cap |-> c.cap,
   departed |-> c.departed, ahead |-> l.ahead, recovering |-> l.recovering, unsure |-> c.awaits]

Book(c, t, amount) == [c EXCEPT !.balance = Each(LAMBDA b : c.balance[b] + amount[b]),
                                !.link[t].received = Each(LAMBDA b : c.link[t].received[b] + amount[b])]

AtShard(s, c, m) ==
  LET keeps(b) == c.row[b].moves > m.row[b].moves /\ Mutant # "follows-a-restored-hub-back"
      row == Each(LAMBDA b : IF keeps(b) THEN c.row[b] ELSE m.row[b])
      due(b) == m.totals[b] - c.link.h.received[b]
      awaits == c.awaits /\ (m.recovering \/ m.unsure) /\ Mutant # "restored-shard-pays-unheard"
      pays(b) == IsHome(row[b], s) /\ ~awaits
      \* A restored hub's totals lack money and debts that shards will send again.
      riseWaits(b) == /\ row[b].home = s
                      /\ pays(b) \/ Mutant # "credits-a-bank-before-it-starts"
                      /\ \/ m.unsure /\ Mutant # "credits-from-an-unsure-hub"
                         \/ keeps(b) /\ Mutant # "credits-before-the-hub-has-the-move"
      fallWaits(b) == /\ pays(b) /\ m.unsure /\ Mutant # "debits-from-an-unsure-hub"
                      /\ PaysOn(s, b) \/ Mutant = "arrives-without-its-debt"
      amount(b) == CASE due(b) >= 0 -> IF riseWaits(b) THEN 0 ELSE due(b)
                     [] DebtsStay -> IF row[b].home = s THEN 0 ELSE Max(due(b), -Max(0, Free(c, b)))
                     [] OTHER -> IF fallWaits(b) \/ Mutant = "shard-takes-no-debt" THEN 0 ELSE due(b)
      move(b) == [bank |-> b, moves |-> FirstStep(row[b]), home |-> row[b].home, from |-> row[b].from] IN
  [Book(c, "h", Each(amount)) EXCEPT
     !.row = row, !.cap = m.cap, !.awaits = awaits,
     !.link.h.recovering = FALSE, !.link.h.ahead = {move(b) : b \in {x \in Banks : keeps(x)}}]

(* A shard may be lying, so a total falls only by what a restore can have undone, or a bank that leaves can owe. *)
AtHub(c, m) ==
  LET t == m.from  l == c.link[t]
      due == Each(LAMBDA b : m.totals[b] - l.received[b])
      mayCharge(b) == \/ l.recovering \/ Leaving(c.row[b], t) \/ Mutant = "charges-at-any-time"
                      \/ b \in l.disputed /\ Mutant # "a-dispute-ends-with-its-window"
      charged(b) == IF mayCharge(b) /\ Mutant # "charges-repeat" THEN l.charged[b] ELSE 0
      undone(b) == IF l.undoes /\ Mutant # "restore-takes-nothing-back" THEN Max(0, l.received[b]) ELSE 0
      stays(b) == IF Mutant = "a-charge-hides-later-money" THEN 0 ELSE charged(b)
      repaid(b) == IF Leaving(c.row[b], t) THEN Max(0, Free(c, b) + stays(b)) ELSE 0
      deepest(b) == Max(c.cap[b], IF Mutant = "forgets-former-caps" THEN 0 ELSE l.caps[b])
                    + IF Mutant = "forgets-sent-debts" THEN 0 ELSE l.debts[b]
      hasLeft(b) == \/ t \in c.row[b].former \/ Mutant = "charges-any-bank"
                    \/ c.row[b].home = t /\ c.row[b].moves > 2 /\ Mutant # "a-return-ends-all-charges"
      overdraft(b) == IF mayCharge(b) /\ hasLeft(b) THEN Max(0, deepest(b) - charged(b)) ELSE 0
      fall == Each(LAMBDA b : CASE due[b] >= 0 \/ DebtsStay -> 0
                                [] Mutant = "believes-every-fall" -> -due[b]
                                [] OTHER -> Min(-due[b], undone(b) + repaid(b) + overdraft(b)))
      room == Sum(l.sent) - Sum(l.received) + Sum(fall) + l.credit + Sum(l.debts)
      rise(b, left) == Max(0, IF Mutant = "believes-every-rise" THEN due[b] ELSE Min(due[b], left))
      rises == [A |-> rise("A", room), B |-> rise("B", room - rise("A", room))]
      reported == l.recovering /\ ~m.recovering IN
  [Book(c, t, Each(LAMBDA b : rises[b] - fall[b])) EXCEPT !.link[t] = [@ EXCEPT
     !.charged = Each(LAMBDA b : charged(b) + Max(0, fall[b] - undone(b) - repaid(b))),
     !.disputed = {b \in Banks : fall[b] < -due[b] /\ mayCharge(b) /\ ~DebtsStay},
     !.undoes = FALSE, !.departed = m.departed, !.reported = reported, !.ahead = IF reported THEN m.ahead ELSE {}]]

(* Until a shard has read its hub's packet, its totals may lack debts that it has yet to sweep. *)
Taken(s, m) == CASE s # "h" -> AtShard(s, chain[s], m)
                 [] ~m.recovering \/ Mutant = "books-a-shard-that-recovers" -> AtHub(Hub, m)
                 [] OTHER -> Hub

(* A chain takes no packet that is older than the last. *)
Receive(s, t) == /\ ~("lies" \in Features /\ t = "q") /\ Block(s, Taken(s, Packet(t, s)))
                 /\ delayed' = {m \in delayed : m.from # t \/ m.to # s \/ m.id # chain[t].id \/ m.toId # chain[s].id
                                                \/ Mutant = "takes-an-older-packet"}
                 /\ UNCHANGED <<saved, signed, ever, highest>>
Keep(s, t) == /\ "delays" \in Features /\ delayed = {} /\ delayed' = {Packet(t, s)}
              /\ UNCHANGED <<chain, saved, signed, ever, highest>>
Deliver(s, m) == /\ m.from \in Peers(s)
                 /\ m.id = chain[m.from].id \/ Mutant = "trusts-a-lost-chain"
                 /\ (m.to = s /\ m.toId = chain[s].id) \/ Mutant = "packet-names-no-receiver"
                 /\ Block(s, Taken(s, m)) /\ delayed' = {} /\ UNCHANGED <<saved, signed, ever, highest>>
Lie == /\ "lies" \in Features
       /\ \E b \in Banks, total \in {-2, 0, 3} :
            Block("h", AtHub(Hub, [Packet("q", "h") EXCEPT !.totals = [Hub.link.q.received EXCEPT ![b] = total]]))
       /\ highest' = Each(LAMBDA b : LET now == chain'.h.link.q.received[b] IN
                                     IF Leaving(Hub.row[b], "q") THEN now ELSE Max(highest[b], now))
       /\ UNCHANGED <<saved, delayed, signed, ever>>

-----------------------------------------------------------------------------
(* Payments. A bank may send each of its messages again at any time. *)

Booked(c, m) == [c EXCEPT !.settled = @ \cup {m}, !.pending = @ \ {m},
                          !.balance = Each(LAMBDA b : c.balance[b] + To(b, {m}) - From(b, {m}))]

(* A gateway asks the former home for the message id and both payment ids. It need not see what waits. *)
(* A bank moves again only once what it sent before its last move is too old to be sent.               *)
MaySign(row, m) ==
  /\ row.moves > 2 => m \notin Settled
  /\ CASE Mutant = "looks-up-no-id" -> TRUE
       [] Mutant = "looks-up-the-uetr-only" -> \A n \in chain[row.from].settled : Of[n].uetr # Of[m].uetr
       [] OTHER -> \A n \in chain[row.from].settled : ~Clash(m, n)
  /\ m \notin chain[row.from].rejected \/ Mutant = "looks-up-no-rejection"
Sign(s, m) == LET row == chain[s].row[Of[m].payer] IN
  /\ "holds" \in Features /\ PaysOn(s, Of[m].payer) /\ row.moves > 0 /\ MaySign(row, m)
  /\ signed' = signed \cup {m} /\ UNCHANGED <<chain, saved, delayed, ever, highest>>

Accepts(s, m) == LET b == Of[m].payer  row == chain[s].row[b] IN
  CASE b = "outside" -> s = "h"
    [] Mutant = "placed-by-a-hash-of-the-uetr" -> s = (IF Of[m].uetr = 1 THEN "p" ELSE "q")
    [] Mutant = "placed-by-a-hash-of-the-reference" -> s = (IF Of[m].reference = 1 THEN "p" ELSE "q")
    [] OTHER -> PaysOn(s, b) /\ (row.moves > 0 => IF "holds" \in Features THEN m \in signed ELSE MaySign(row, m))
Execute(s, m) == LET c == chain[s]  b == Of[m].payer IN
  /\ Accepts(s, m) /\ m \notin c.rejected /\ \A n \in c.settled \cup c.pending : ~Clash(m, n)
  /\ b \in Banks => Free(c, b) + c.cap[b] > 0
  /\ IF "holds" \in Features /\ s = HomeOfA THEN Block(s, [c EXCEPT !.pending = @ \cup {m}]) /\ UNCHANGED ever
     ELSE Block(s, Booked(c, m)) /\ ever' = ever \cup {m}
  /\ UNCHANGED <<saved, delayed, signed, highest>>
Reject(s, m) == /\ Block(s, [chain[s] EXCEPT !.pending = @ \ {m}, !.rejected = @ \cup {m}])
                /\ UNCHANGED <<saved, delayed, signed, ever, highest>>
Resolve(s, m) == /\ m \in chain[s].pending
                 /\ \/ Reject(s, m)
                    \/ Block(s, Booked(chain[s], m)) /\ ever' = ever \cup {m} /\ UNCHANGED <<saved, delayed, signed, highest>>
(* Outside its home a message uses no id, so the answer must be a retry. *)
NotHome(s, m) == /\ Mutant = "not-home-is-a-rejection" /\ chain[s].row[Of[m].payer].from = s
                 /\ m \notin Settled \cup chain[s].pending /\ Reject(s, m)

-----------------------------------------------------------------------------
(* Governance at the hub: governance.ts. *)

Govern(c) == chain' = [chain EXCEPT !.h = Swept("h", c)] /\ UNCHANGED <<saved, delayed, signed, ever, highest>>
Left(row, from, home) == [row EXCEPT !.home = home, !.from = from, !.former = (@ \ {home}) \cup {from}]
Lost(b) == {move \in LostMoves(Hub, "p") \cup LostMoves(Hub, "q") : move.bank = b}

Begin(b, t) == LET row == Hub.row[b] IN
  /\ ~Moving(row) /\ row.home # t /\ row.moves < 2 * MaxMoves
  /\ (Lost(b) = {} /\ ~Hub.awaits) \/ Mutant = "restored-hub-begins-moves"
  /\ Govern([Hub EXCEPT !.row[b] = [Left(row, row.home, t) EXCEPT !.moves = @ + 1]])

(* chooseReport in recovery.ts. No shard lies about moves here, so this shows only that its caution traps no bank. *)
Believed(move) == LET row == Hub.row[move.bank] IN
  \/ \E t \in {move.home, row.home} \ {"h"} : move \in Hub.link[t].ahead
  \/ move.moves = FirstStep(row) + 2 /\ move.from = row.home
  \/ /\ Hub.awaits /\ \A t \in Shards : Hub.link[t].recovering => Hub.link[t].reported
     /\ \A other \in Lost(move.bank) : other.home = move.home => other.from = move.from

(* The first step of the newest lost move stands for all before it. *)
MayRepeat(move) == /\ Believed(move)
                   /\ Mutant = "lost-moves-are-repeated-in-order" => move.moves = Hub.row[move.bank].moves + 1
Repeat(b) == \E move \in Lost(b) :
  LET row == Hub.row[b]  before == IF row.home = move.from THEN row ELSE Left(row, row.home, move.from) IN
  MayRepeat(move) /\ Govern([Hub EXCEPT !.row[b] = [Left(before, move.from, move.home) EXCEPT !.moves = move.moves]])

MayFinish(b) == LET row == Hub.row[b] IN
  /\ Moving(row)
  /\ ~Hub.awaits \/ Mutant = "restored-hub-ends-moves"
  /\ row.home # "h" => (~Hub.link[row.home].recovering \/ Mutant = "arrives-in-a-recovering-shard")
  /\ (IF row.from = "h" THEN Hub ELSE Hub.link[row.from]).departed[b] = row.moves \/ Mutant = "waits-for-no-departure"
  /\ \A t \in (row.former \cup {row.home}) \ {"h"} :
       \/ b \notin Hub.link[t].disputed \/ Mutant = "finishes-despite-a-dispute"
       \/ t # row.from /\ Mutant = "only-the-last-home-may-dispute"
Finish(b) == MayFinish(b) /\ Govern([Hub EXCEPT !.row[b].moves = @ + 1])

Relimit(b) == "relimits" \in Features /\ Govern([Hub EXCEPT !.cap[b] = 1 - @])

-----------------------------------------------------------------------------
(* Restores: restoredLinks in state.ts, and setLink in governance.ts. Any state may be saved, so any may come back. *)

Save(s) == /\ saved[s] = <<>>
           /\ Hub.id + chain.p.id + chain.q.id + Cardinality({t \in Restorable : saved[t] # <<>>}) < MaxRestores
           /\ saved' = [saved EXCEPT ![s] = <<chain[s], EachLink(s, LAMBDA t : chain[t].id)>>]
           /\ UNCHANGED <<chain, delayed, signed, ever, highest>>

(* The link of s to t recovers. It has to name another chain if t was restored meanwhile. *)
Renewed(s, l, namesAnother) ==
  LET waiting == [l EXCEPT !.recovering = TRUE, !.ahead = {}] IN
  CASE s # "h" -> waiting
    [] namesAnother -> [waiting EXCEPT !.reported = FALSE, !.undoes = TRUE, !.departed = Zero, !.charged = Zero]
    [] OTHER -> [waiting EXCEPT !.reported = FALSE]
Restore(s) ==
  /\ saved[s] # <<>>
  /\ LET old == saved[s][1]
         awaits == Mutant # IF s = "h" THEN "restored-hub-awaits-no-shard" ELSE "restored-shard-awaits-no-hub"
         restored == [old EXCEPT !.id = chain[s].id + 1, !.pending = {}, !.awaits = awaits,
                        !.link = EachLink(s, LAMBDA t : Renewed(s, old.link[t], saved[s][2][t] # chain[t].id))]
         recounted(l, t) == IF Mutant = "amounts-instead-of-totals" THEN [l EXCEPT !.received = old.link[t].sent] ELSE l
         After(t) == CASE t = s -> Swept(s, restored)
                       [] t \in Peers(s) -> Swept(t, [chain[t] EXCEPT !.link[s] = recounted(Renewed(t, @, TRUE), t)])
                       [] OTHER -> chain[t] IN
     chain' = [h |-> After("h"), p |-> After("p"), q |-> After("q")]
  /\ highest' = IF "lies" \in Features THEN chain'.h.link.q.received ELSE highest
  /\ saved' = [saved EXCEPT ![s] = <<>>] /\ UNCHANGED <<delayed, signed, ever>>

(* The link recovers as after a restore, but the shard knows of none, so its banks go on paying. *)
Rekey == /\ "rekeys" \in Features
         /\ Govern([Hub EXCEPT !.link.q = [Renewed("h", @, TRUE) EXCEPT !.undoes = Hub.link.q.undoes \/ Mutant = "new-keys-count-as-a-restore"]])

Next == \/ \E s \in Chains : \/ \E t \in Peers(s) : Receive(s, t) \/ Keep(s, t)
                             \/ \E m \in delayed : Deliver(s, m)
                             \/ \E m \in Messages : Execute(s, m) \/ Sign(s, m) \/ Resolve(s, m) \/ NotHome(s, m)
        \/ \E b \in Movers : Finish(b) \/ Repeat(b) \/ \E t \in Targets : Begin(b, t)
        \/ \E b \in Capped : Relimit(b)
        \/ \E s \in Restorable : Save(s) \/ Restore(s)
        \/ Rekey \/ Lie

-----------------------------------------------------------------------------
Honest == "lies" \notin Features
(* What a restore has undone, and no bank has sent again. *)
Undone == {m \in ever : \A n \in Settled : ~Clash(m, n)}
(* A bank's balance by its own books. *)
Books(b) == Opening + To(b, Settled) - From(b, Settled)
Issued == 2 * Opening + From("outside", Settled)
Spendable(s) == Sum(Each(LAMBDA b : IF PaysOn(s, b) THEN Max(0, Free(chain[s], b) + chain[s].cap[b]) ELSE 0))

OneHome == \A b \in Banks : Cardinality({s \in Chains : PaysOn(s, b)}) <= 1
PaidOnce == \A s, t \in Chains : s # t => \A m \in chain[s].settled, n \in chain[t].settled : ~Clash(m, n)
RejectionIsFinal == \A s \in Chains : chain[s].rejected \cap Settled = {}

(* A receiver may spend an undone payment before its home learns of the restore. Nothing else exceeds a cap. *)
WithinCap == Honest => \A b \in Banks : Books(b) + To(b, Undone) >= -Cap[b]
(* If the hub is restored as well as a shard, a home may learn of the shard's restore only after the resend. *)
Postponed(s) == IF Hub.id = 0 \/ chain.p.id + chain.q.id = 0 THEN 0
                ELSE Sum(Each(LAMBDA b : Min(To(b, ever), Max(0, chain[s].link.h.received[b] - Hub.link[s].sent[b]))))
Backed == Honest => Spendable("h") + Spendable("p") + Spendable("q")
                    <= Issued + Sum(Cap) + Cardinality(Undone) + Postponed("p") + Postponed("q")

(* No packet would change anything, no payment waits, and governance has no step of a move left to take. *)
AtRest == /\ \A b \in Banks : ~MayFinish(b) /\ \A move \in Lost(b) : ~MayRepeat(move)
          /\ \A s \in Chains : chain[s].pending = {} /\ \A t \in Peers(s) : Swept(s, Taken(s, Packet(t, s))) = chain[s]
Agrees(b) == /\ PaysOn(Hub.row[b].home, b)
             /\ \A s \in Chains : chain[s].balance[b] = IF s = Hub.row[b].home THEN Books(b) ELSE 0
(* The hub withholds what rests on money or caps that it has lost, until they are given again. *)
Withholds == /\ Hub.id > 0 /\ (Undone # {} \/ Hub.cap # Cap)
             /\ \E t \in Shards : Hub.link[t].received # chain[t].link.h.sent
Arrives == (Honest /\ ~\A b \in Banks : Agrees(b)) => (Withholds \/ ~AtRest)
(* This much also follows if a receiver keeps an undone payment until it is sent again. *)
ResendCreditsOnce == Undone = {} => Arrives

(* If no payment can be undone, no packet takes money from a bank that goes on paying. A payer's move is an  *)
(* exception: a restored hub withholds what it has spent in its new home, until it has sent its money again. *)
NothingIsLost == /\ chain.p.id + chain.q.id = 0 /\ "relimits" \notin Features
                 /\ \A m \in Messages : Of[m].payer \in Banks \ Movers /\ FirstHome[Of[m].payer] # "h"
NoFalseDebit == (Honest /\ NothingIsLost) => \A s \in Shards, b \in Banks :
  (PaysOn(s, b) /\ Hub.link[s].sent[b] < chain[s].link.h.received[b])
    => LET after == Taken(s, Packet("h", s)) IN IsHome(after.row[b], s) => after.balance[b] >= Min(chain[s].balance[b], Books(b))

(* Money does not go round in circles: only a move or a restore makes it cross a link again. *)
NoCircles == Honest =>
  LET most == (Opening + Cardinality(Messages)) * (1 + MaxMoves + MaxRestores) IN
  \A t \in Shards, b \in Banks : Hub.link[t].sent[b] \in (-most)..most

InTransit(s, t) == Sum(chain[s].link[t].sent) - Sum(chain[t].link[s].received)
(* A liar takes out only what it was given and its banks' caps. It charges only a bank that is leaving it, *)
(* and no more than that bank could have spent there.                                                     *)
LiarIsContained == ~Honest =>
  /\ Sum(Hub.balance) + Sum(chain.p.balance) + InTransit("h", "p") + InTransit("p", "h") <= Issued + Sum(Cap)
  /\ \A b \in Banks : Hub.link.q.received[b] >= Max(highest[b], -Cap[b] - To(b, Settled))
=============================================================================
