/** A swarm's books as the PostgreSQL export writes them, for scenarios that query them and need no database server. */

import assert from "node:assert/strict";
import { PGlite } from "@electric-sql/pglite";
import { exportedChainOf } from "../../exporter/chain.ts";
import { connectSources } from "../../exporter/connect-sources.ts";
import { createExport } from "../../exporter/export.ts";
import { createPostgresSink } from "../../exporter/postgres/sink.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import { anchorName, genesisName } from "../../operator/objects/names.ts";
import { eventually } from "../wait.ts";
import type { Swarm } from "./swarm.ts";

/**
 * Exports every block that has settled by now into an embedded PostgreSQL, and returns the rows of `query`. Columns of
 * the types `text` and `numeric` are strings. Rejects if the export stops or the query is wrong.
 */
export async function queryBooks<Row>(swarm: Swarm, query: string): Promise<Row[]> {
  const database = await PGlite.create();
  try {
    await exportSettledBlocks(swarm, database);
    return (await database.query<Row>(query, [], { rowMode: "array" })).rows;
  } finally {
    await database.close();
  }
}

async function exportSettledBlocks(swarm: Swarm, database: PGlite): Promise<void> {
  const chain = exportedChainOf({
    genesis: await swarm.objects.read(configMaps, genesisName(swarm.name), "genesis.json"),
    anchor: await eventually(() => swarm.objects.read(configMaps, anchorName(swarm.name), "anchor.json")),
  });
  const validators = swarm.validators().map(({ name, url }) => ({ name, url, archive: false }));
  const archivers = swarm
    .pods("archiver")
    .map((pod) => ({ name: pod.name, url: `https://localhost:${pod.port("rpc")}`, archive: true }));
  const statuses = await eventually(() => Promise.all(swarm.validators().map(({ admin }) => admin.getStatus({}))));
  const settled = Math.max(...statuses.map(({ settledHeight }) => Number(settledHeight)));

  const { sources, close } = connectSources({ sources: [...validators, ...archivers], tls: swarm.tlsFiles });
  const connection = { query: database.query.bind(database), exec: database.exec.bind(database), async close() {} };
  const reached = new AbortController();
  const { catchUp } = createExport({
    chain,
    restoredChainId: chain.chainId,
    sources,
    signal: reached.signal,
    sink: createPostgresSink(async () => connection, "public"),
    onRefused: (source, reason) => console.error(`Refused a block range of ${source}: ${reason}.`),
    onProgress({ height }) {
      if (height >= settled) reached.abort();
    },
  });
  // A settled block becomes provable only with a later header, so the first attempt may end before it.
  await eventually(async () => {
    await catchUp();
    assert(reached.signal.aborted, `the export of ${swarm.name} has not reached block ${settled}`);
  }).finally(close);
}
