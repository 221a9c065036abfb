// verify.cjs SECRET ID TIMESTAMP SIGNATURE < BODY
const assert = require("node:assert");
const { readFileSync } = require("node:fs");
const { Webhook } = require("standardwebhooks");

const [secret, id, timestamp, signature] = process.argv.slice(2);
const headers = { "webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": signature };
assert(new Webhook(secret).verify(readFileSync(0), headers).data.xml);
