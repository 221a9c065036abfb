/** Declares `swarm sql`. Its code and PGlite are loaded only when it runs. */

import { Option } from "commander";
import { parseUrl } from "../parsing/arguments.ts";
import type { ClusterCommandOptions, CommandBuilder } from "../parsing/command-builder.ts";
import { onValidators } from "../payments/commands.ts";
import type { SqlOptions } from "./sql.ts";

const views = `
Views (amounts in major units):
  balances           bic, currency, account, balance
  journal            number, booked_at, value_date, kind, reversal, debit_bic, debit_account,
                     credit_bic, credit_account, currency, amount, uetr, chain_id, height, index,
                     payment_key, original_key, return_reason, cycle
  account_statement  bic, currency, account, number, booked_at, value_date, kind, reversal,
                     counterparty, debit, credit, balance, uetr, height, index,
                     payment_key, original_key, return_reason, cycle
  daily_totals       value_date, bic, currency, account, entries, debits, credits, net
  trial_balance      currency, bic, account, debits, credits, debit_balance, credit_balance

Example:
  swarm sql "select * from balances where currency = 'EUR'"`;

export function addSqlCommand({ command, onSwarm, withLazyCluster }: CommandBuilder): void {
  onValidators(onSwarm(command("sql", "Query a verified local copy of the books in PostgreSQL's SQL.")))
    .argument("<query>", "one SELECT statement")
    .addOption(new Option("--csv", "write CSV with a header").default(false).conflicts(["json", "output"]))
    .option("--archive <url>", "RPC address of the main archiver", parseUrl)
    .option("--genesis <file>", "genesis document; default: the swarm's, from the API server")
    .option("--anchor <file>", "trust anchor; default without --genesis: the swarm's")
    .option("--rebuild", "discard the copy in ~/.cache/validator-swarm/books and read the chain again", false)
    .option("--start-from-balances", "begin an empty copy with the present balances instead of block 1", false)
    .addHelpText("after", views)
    .action((query: string, options: ClusterCommandOptions<SqlOptions>) =>
      withLazyCluster(options, async (open, output) => (await import("./sql.ts")).runSql(open, query, options, output)),
    );
}
