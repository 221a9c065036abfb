// node pay.mjs HOST:PORT FILE UETR: sends a pacs.008, and prints its outcome and its report from the feed.
// Reads gateway.proto, ca.crt, bank.crt and bank.key from the working directory.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const [address, file, uetr] = process.argv.slice(2);
const { gateway } = grpc.loadPackageDefinition(loadSync("gateway.proto", { enums: String, defaults: true }));
const credentials = grpc.credentials.createSsl(...["ca.crt", "bank.key", "bank.crt"].map((name) => readFileSync(name)));
const client = new gateway.v1.DocumentService(address, credentials, { "grpc.max_receive_message_length": -1 });

const submission = client.submitDocuments();
await once(submission, "metadata");
submission.end({ documents: [{ id: file, xml: readFileSync(file) }] });
const [{ outcome, xml, detail }] = (await submission.toArray()).flatMap(({ results }) => results);
console.log(outcome);
// ACCEPTED and REJECTED come from a block. After BUSY or UNAVAILABLE, send the same file again.
if (outcome !== "OUTCOME_ACCEPTED") {
  console.log(detail || xml.toString());
  process.exit(1);
}
// The feed may also have the rejection of an earlier attempt with this UETR.
const [attempt] = /<OrgnlMsgId>[^<]*</.exec(xml.toString());

for await (const { entries } of client.watchFeed({ feed: "FEED_REPORTS" })) {
  const report = entries.find((entry) => entry.uetrs.includes(uetr) && entry.xml.includes(attempt));
  if (report === undefined) continue;
  console.log(report.xml.toString());
  process.exit();
}
