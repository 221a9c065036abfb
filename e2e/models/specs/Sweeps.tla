------------------------------- MODULE Sweeps -------------------------------
(***************************************************************************)
(* Money between a hub h and the shards p and q. A bank pays only in       *)
(* its home, and is credited wherever it is paid. Links publish running    *)
(* totals; any packet that was ever certified may arrive late, twice, or   *)
(* never. A restored shard may pay at once, which the ledger forbids.      *)
(* Debit caps, holds and moves (Moves.tla) are not modelled.               *)
(***************************************************************************)
EXTENDS Integers

CONSTANTS
  MaxPayments,
  MaxRestores,
  Hostile, \* q signs whatever totals it likes
  Mutant   \* "none", or the rule that is broken

Swarms == {"h", "p", "q"}
Banks == {"X", "Y"}
Home == [X |-> "p", Y |-> "q"]
Other == [X |-> "Y", Y |-> "X"]
Peers(s) == IF s = "h" THEN {"p", "q"} ELSE {"h"}
Zero == [b \in Banks |-> 0]
Opening == 1
Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b

VARIABLES
  chain,      \* each swarm's state
  checkpoint, \* at most one: <<>> or <<swarm, state>>
  restores,
  packets,    \* all that were certified
  most        \* the most payments that each bank had made in any history
vars == <<chain, checkpoint, restores, packets, most>>

Init ==
  /\ chain = [s \in Swarms |->
       [id |-> 0, trusts |-> [t \in Peers(s) |-> 0], paid |-> Zero,
        balance |-> [b \in Banks |-> IF Home[b] = s THEN Opening ELSE 0],
        sent |-> [t \in Peers(s) |-> Zero], received |-> [t \in Peers(s) |-> Zero],
        room |-> [t \in Peers(s) |-> IF s = "h" THEN Opening ELSE 0]]]
  /\ checkpoint = <<>> /\ restores = 0 /\ packets = {} /\ most = Zero

Pay(b) == LET s == Home[b] IN
  /\ chain[s].balance[b] > 0
  /\ chain[s].paid[b] < most[b] \/ most["X"] + most["Y"] < MaxPayments
  /\ chain' = [chain EXCEPT ![s].balance[b] = @ - 1, ![s].balance[Other[b]] = @ + 1, ![s].paid[b] = @ + 1]
  /\ most' = [most EXCEPT ![b] = Max(@, chain[s].paid[b] + 1)]
  /\ UNCHANGED <<checkpoint, restores, packets>>

Packet(s, t, totals) == [from |-> s, id |-> chain[s].id, to |-> t, toId |-> chain[s].trusts[t], totals |-> totals]

Sweep(s, t) ==
  LET c == chain[s]
      out == [b \in Banks |-> IF (IF s = "h" THEN Home[b] = t ELSE Home[b] # s) THEN c.balance[b] ELSE 0]
      totals == [b \in Banks |-> c.sent[t][b] + out[b]] IN
  /\ chain' = [chain EXCEPT ![s].balance = [b \in Banks |-> @[b] - out[b]], ![s].sent[t] = totals,
                            ![s].room[t] = IF s = "h" THEN @ + out["X"] + out["Y"] ELSE @]
  /\ packets' = IF totals = Zero THEN packets ELSE packets \cup {Packet(s, t, totals)}
  /\ UNCHANGED <<checkpoint, restores, most>>

Forge == /\ Hostile
         /\ \E b \in Banks, n \in {1, 3} :
              packets' = {m \in packets : m.from # "q"} \cup {Packet("q", "h", [Zero EXCEPT ![b] = n])}
         /\ UNCHANGED <<chain, checkpoint, restores, most>>

Receive(s, m) ==
  LET c == chain[s]
      t == m.from
      due(b) == Max(0, m.totals[b] - c.received[t][b])
      capped == s = "h" /\ Mutant # "no-cap"
      x == IF capped THEN Min(due("X"), c.room[t]) ELSE due("X")
      credit == [X |-> x, Y |-> IF capped THEN Min(due("Y"), c.room[t] - x) ELSE due("Y")] IN
  /\ t \in Peers(s) /\ m.id = c.trusts[t]
  /\ Mutant = "packet-names-no-receiver" \/ (m.to = s /\ m.toId = c.id)
  /\ chain' = [chain EXCEPT ![s].balance = [b \in Banks |-> @[b] + credit[b]],
        ![s].received[t] = IF Mutant = "copies-the-total" THEN m.totals ELSE [b \in Banks |-> @[b] + credit[b]],
        ![s].room[t] = IF capped THEN @ - credit["X"] - credit["Y"] ELSE @]
  /\ UNCHANGED <<checkpoint, restores, packets, most>>

Checkpoint(s) == /\ checkpoint = <<>> /\ restores < MaxRestores /\ checkpoint' = <<s, chain[s]>>
                 /\ UNCHANGED <<chain, restores, packets, most>>
Restore == /\ checkpoint # <<>>
           /\ chain' = [chain EXCEPT ![checkpoint[1]] = [checkpoint[2] EXCEPT !.id = restores + 1]]
           /\ restores' = restores + 1 /\ checkpoint' = <<>> /\ UNCHANGED <<packets, most>>

(* Governance names the restored chain. The mutant counts again from its totals, as numbered transfers would. *)
Relink(s, t) ==
  /\ chain[s].trusts[t] # chain[t].id
  /\ chain' = [chain EXCEPT ![s].trusts[t] = chain[t].id,
                            ![s].received[t] = IF Mutant = "amounts-instead-of-totals" THEN chain[t].sent[s] ELSE @]
  /\ UNCHANGED <<checkpoint, restores, packets, most>>

Relay == \E s \in Swarms : (\E t \in Peers(s) : Sweep(s, t) \/ Relink(s, t)) \/ \E m \in packets : Receive(s, m)
Next == Relay \/ Forge \/ Restore \/ (\E b \in Banks : Pay(b)) \/ \E s \in Swarms : Checkpoint(s)

-----------------------------------------------------------------------------
Money(s) == chain[s].balance["X"] + chain[s].balance["Y"]
Paid(b) == chain[Home[b]].paid[b]
Entitled(b) == Opening + Paid(Other[b]) - Paid(b)
Undone(b) == most[b] - Paid(b)
AtRest == ~ENABLED <<Relay>>_vars

(* Without a restore no money is created, and a hostile q takes out no more than it was given. *)
Backed == restores = 0 => Money("h") + Money("p") + (IF Hostile THEN 0 ELSE Money("q")) <= 2 * Opening
(* At rest all money is at home. A bank has more than its due only by undone payments that were not sent again. *)
Arrives == (~Hostile /\ AtRest) => \A b \in Banks :
  /\ \A s \in Swarms \ {Home[b]} : chain[s].balance[b] = 0
  /\ chain[Home[b]].balance[b] <= Entitled(b) + Undone(Other[b])
  /\ (Undone("X") + Undone("Y") = 0) => chain[Home[b]].balance[b] = Entitled(b)
=============================================================================
