-- A ledger whose constraints reject duplicates and overdrafts. Foreign keys would cost a lookup for each payment.
CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0)) WITH (fillfactor = 20);

CREATE TABLE payments (
  uetr uuid NOT NULL,
  reference uuid NOT NULL,
  amount bigint NOT NULL CHECK (amount > 0),
  debtor int NOT NULL,
  creditor int NOT NULL,
  institution int NOT NULL,
  UNIQUE (uetr, institution),
  UNIQUE (reference, institution)
) WITH (autovacuum_enabled = false);

-- Both functions lock accounts last, so that inserts run in parallel, and by ascending id, so that they cannot deadlock.
CREATE FUNCTION settle_one(uetr uuid, reference uuid, amount bigint, debtor int, creditor int, institution int)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  change bigint := CASE WHEN debtor < creditor THEN -amount ELSE amount END;
BEGIN
  INSERT INTO payments VALUES (uetr, reference, amount, debtor, creditor, institution);
  UPDATE accounts SET balance = balance + change WHERE id = least(debtor, creditor);
  UPDATE accounts SET balance = balance - change WHERE id = greatest(debtor, creditor);
END $$;

-- Updates each account once, by its net amount.
CREATE FUNCTION settle_batch(uetrs uuid[], refs uuid[], amounts bigint[], debtors int[], creditors int[], senders int[])
RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO payments
    SELECT unnest(uetrs), unnest(refs), unnest(amounts), unnest(debtors), unnest(creditors), unnest(senders);
  WITH legs AS (
    SELECT unnest(debtors) AS id, -unnest(amounts) AS change UNION ALL SELECT unnest(creditors), unnest(amounts)
  ), locked AS (
    SELECT id, change FROM accounts JOIN (SELECT id, sum(change)::bigint AS change FROM legs GROUP BY id) net USING (id)
    ORDER BY id FOR NO KEY UPDATE OF accounts
  )
  UPDATE accounts SET balance = balance + change FROM locked WHERE accounts.id = locked.id;
END $$;
