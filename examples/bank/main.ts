#!/usr/bin/env node
/** The sample bank's command line (docs/integration/connect-a-bank.md). */
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { bookDeliveries, booksFolder, customer, decideRequests, openBooks, readCredits } from "./bank.ts";
import { connect } from "./gateway.ts";
import { instantPayment, paymentReturn } from "./messages.ts";

const usage = `Usage: main.ts BIC COMMAND
  pay EUROS BIC IBAN NAME    send an instant payment, and print its outcome
  serve                      decide requests and book deliveries
  credits                    list what was booked
  return UETR REASON         return a booked payment
  resend|withdraw UETR       get the outcome of a payment or return that was interrupted
  statement|report CURRENCY  print the last closed business day, or the open one
Environment: GATEWAY (URL), TLS (folder with tls.crt, tls.key and ca.crt), BOOKS (folder for its files)`;

const { GATEWAY = "http://127.0.0.1:7400", TLS } = process.env;
const [bic = "", command = "", ...args] = process.argv.slice(2);
const pem = (file: string) => readFileSync(`${TLS}/${file}`, "utf8");
const tls = TLS ? { cert: pem("tls.crt"), key: pem("tls.key"), ca: pem("ca.crt") } : undefined;
const gateway = connect({ url: GATEWAY, bic, tls, log: console.error, signal: new AbortController().signal });
const books = () => openBooks(`${booksFolder}/${bic}.sqlite`);

const fileOf = (uetr: string) => `${booksFolder}/${bic}-${uetr}.xml`;

/** Keeps the document until it has an outcome: a gateway keeps none, and only these bytes are safe to send again. */
async function send(uetr: string, xml: string): Promise<void> {
  writeFileSync(fileOf(uetr), xml, { flag: "wx", flush: true });
  await conclude(uetr, gateway.send);
}

async function conclude(uetr: string, post: typeof gateway.send): Promise<void> {
  // Printed first, so that an interrupted payment can be resent or withdrawn.
  process.stdout.write(`${uetr} `);
  const { status, reason } = await post(readFileSync(fileOf(uetr), "utf8"));
  console.log(reason ? `${status} ${reason.code} ${reason.message}` : status);
  rmSync(fileOf(uetr));
}

const commands: Record<string, (...args: string[]) => Promise<unknown>> = {
  async pay(amount, to, iban, name) {
    const uetr = randomUUID();
    await send(uetr, instantPayment(uetr, { bic, ...customer }, { bic: to, iban, name }, amount));
  },
  serve: () => Promise.all([decideRequests(gateway), bookDeliveries(gateway, books())]),
  async credits() {
    for (const one of readCredits(books())) console.log(one.uetr, one.message, one.sender, one.amount, one.currency);
  },
  async return(uetr, reason) {
    const found = readCredits(books()).filter((credit) => credit.uetr === uetr);
    if (found.length !== 1) throw new Error(`${found.length} booked payments have this UETR.`);
    await send(uetr, paymentReturn(bic, found[0]!, reason, await gateway.businessDate(found[0]!.currency)));
  },
  resend: (uetr) => conclude(uetr, gateway.send),
  withdraw: (uetr) => conclude(uetr, gateway.withdraw),
  statement: (currency) => gateway.statement("statement", currency).then(console.log),
  report: (currency) => gateway.statement("report", currency).then(console.log),
};

function exit(code: number, message: string): never {
  console.error(message);
  process.exit(code);
}
if (commands[command]?.length !== args.length) exit(bic === "--help" ? 0 : 2, usage);
await commands[command]!(...args).catch((error: Error) => exit(1, error.message));
