(* Proves what a quorum's certificate shows, for any members of any power (docs/internals/consensus.md, Model).

   1. Two quorums have a correct member in common.
   2. Each correct member named in a certificate has signed its statement.
   3. So two contradictory certificates need a correct member that contradicted itself.

   1 is arithmetic. 2 makes two assumptions, both marked below: members proved possession of their keys when these were
   registered, and no party can make signatures from anything but signatures it has seen and keys it knows. The argument
   is symbolic: it does not prove that the curve BLS12-381 satisfies the assumptions. *)
From Coq Require Import List Lia ZArith ZifyNat Bool Ring.
Ltac Zify.zify_post_hook ::= Z.div_mod_to_equations.
Import ListNotations.
Unset Lia Cache.

Section Quorums.
Variable member : Type.
Variable power : member -> nat.

(* Power of the chosen members. Each member is listed once. *)
Fixpoint weight (choice : member -> bool) (members : list member) : nat :=
  match members with
  | [] => 0
  | m :: rest => (if choice m then power m else 0) + weight choice rest
  end.

Definition everyone (_ : member) := true.
Definition both (p q : member -> bool) m := p m && q m.

Lemma overlap p q members :
  weight p members + weight q members <= weight everyone members + weight (both p q) members.
Proof.
  induction members as [|m rest IH]; cbn; [lia|].
  unfold both at 1; destruct (p m), (q m); cbn; lia.
Qed.

Lemma weight_exists p members : weight p members > 0 -> exists m, In m members /\ p m = true.
Proof.
  induction members as [|m rest IH]; cbn; [lia|].
  destruct (p m) eqn:chosen; [eauto|]. intros some; destruct IH as [found []]; eauto.
Qed.

(* As in the code: F = (W - 1) / 3 and Q = W - F. *)
Definition fault members := (weight everyone members - 1) / 3.
Definition is_quorum p members := weight p members >= weight everyone members - fault members.

Theorem quorums_share_a_correct_member correct p q members :
  weight everyone members > 0 ->
  weight (fun m => negb (correct m)) members <= fault members ->
  is_quorum p members -> is_quorum q members ->
  exists m, In m members /\ correct m = true /\ p m = true /\ q m = true.
Proof.
  unfold is_quorum, fault; intros some few quorum_p quorum_q.
  pose proof (overlap p q members) as shared.
  pose proof (overlap (both p q) correct members) as correct_shared.
  assert (weight correct members + weight (fun m => negb (correct m)) members = weight everyone members) as split.
  { clear; induction members as [|m rest IH]; cbn; [lia|]; destruct (correct m); cbn; lia. }
  destruct (weight_exists (both (both p q) correct) members) as [m [inside chosen]]; [lia|].
  unfold both in chosen; apply andb_prop in chosen as [chosen is_correct]; apply andb_prop in chosen as [in_p in_q].
  eauto.
Qed.

(* Signatures and keys. Scalars are those of the curve's groups, here any ring in which 1 is not 0. *)
Variable scalar : Type.
Variables (zero one : scalar) (add mul sub : scalar -> scalar -> scalar) (opp : scalar -> scalar).
Variable laws : ring_theory zero one add mul sub opp eq.
Add Ring scalars : laws.
Hypothesis one_is_not_zero : one <> zero.

Variable message : Type.
Variable correct : member -> bool.
Variable same : forall a b : member, {a = b} + {a <> b}.

(* A public key as a sum of correct members' secrets, which no other party knows: the coefficient of each. Parts that the owner
   knows itself are left out. *)
Variable key : member -> member -> scalar.
Hypothesis own_key : forall m of, correct m = true -> key m of = if same m of then one else zero.

Fixpoint sum_of_keys (signers : list member) (of : member) : scalar :=
  match signers with
  | [] => zero
  | m :: rest => add (key m of) (sum_of_keys rest of)
  end.

(* The statements that correct members signed, and a signature that any party made: its coefficient of the product of
   each member's secret and a message's point. *)
Variable signed : member -> message -> Prop.
Definition signature := message -> member -> scalar.

(* Assumed: only its owner's signature yields such a product. *)
Definition is_made_of_what_was_signed (s : signature) := forall m text, s text m <> zero -> signed m text.

(* The pairing compares the signature with the sum of the keys in the bitmap. *)
Definition verifies (s : signature) text signers :=
  forall m, correct m = true -> s text m = sum_of_keys signers m.

(* Assumed: every registered key has a proof of possession. Its owner knows the secret, which therefore contains no
   correct member's. *)
Definition possession := forall m of, correct m = false -> correct of = true -> key m of = zero.

Lemma sum_has_each_secret_once signers m :
  possession -> NoDup signers -> correct m = true ->
  sum_of_keys signers m = if in_dec same m signers then one else zero.
Proof.
  intros proven distinct is_correct; induction distinct as [|first rest absent _ IH]; [reflexivity|].
  cbn [sum_of_keys]; rewrite IH.
  assert (key first m = if same first m then one else zero) as its_key.
  { destruct (correct first) eqn:kind; [apply own_key, kind|].
    destruct (same first m) as [->|]; [congruence|]. apply proven; assumption. }
  rewrite its_key.
  destruct (same first m) as [->|other], (in_dec same m rest) as [inside|outside]; try contradiction;
    destruct (in_dec same m (_ :: rest)) as [within|without]; cbn in *; try ring; exfalso; intuition.
Qed.

Theorem correct_members_of_a_certificate_have_signed s text signers m :
  possession -> is_made_of_what_was_signed s -> NoDup signers -> verifies s text signers ->
  In m signers -> correct m = true -> signed m text.
Proof.
  intros proven made distinct valid inside is_correct.
  apply made; rewrite valid, sum_has_each_secret_once by assumption.
  destruct (in_dec same m signers); [exact one_is_not_zero | contradiction].
Qed.

Definition named signers m := if in_dec same m signers then true else false.

Theorem two_certificates_share_a_correct_signer s1 s2 text1 text2 signers1 signers2 members :
  possession -> is_made_of_what_was_signed s1 -> is_made_of_what_was_signed s2 ->
  NoDup signers1 -> NoDup signers2 -> verifies s1 text1 signers1 -> verifies s2 text2 signers2 ->
  weight everyone members > 0 ->
  weight (fun m => negb (correct m)) members <= fault members ->
  is_quorum (named signers1) members -> is_quorum (named signers2) members ->
  exists m, correct m = true /\ signed m text1 /\ signed m text2.
Proof.
  intros proven made1 made2 distinct1 distinct2 valid1 valid2 some few quorum1 quorum2.
  destruct (quorums_share_a_correct_member correct (named signers1) (named signers2) members)
    as [m [_ [is_correct [in1 in2]]]]; try assumption.
  unfold named in in1, in2.
  destruct (in_dec same m signers1) in in1; [|discriminate]; destruct (in_dec same m signers2) in in2; [|discriminate].
  exists m; eauto 6 using correct_members_of_a_certificate_have_signed.
Qed.
End Quorums.

Print Assumptions two_certificates_share_a_correct_signer.

(* Without proof of possession, a key that cancels another one verifies a certificate which that one never signed. *)
Section RogueKey.
Open Scope Z_scope.
Let correct (m : bool) := m.
Let key (m of : bool) : Z := if of then (if m then 1 else -1) else 0.

Theorem without_possession_nobody_has_signed :
  verifies bool Z 0 Z.add unit correct key (fun _ _ => 0) tt [true; false].
Proof. intros [|]; [reflexivity | discriminate]. Qed.
End RogueKey.
Print Assumptions without_possession_nobody_has_signed.
