import type { ExporterConfig } from "./config.ts";
import type { Sink } from "./sink.ts";

/** Loads only the configured sink's library. Does not connect. */
export async function createSink(config: ExporterConfig): Promise<Sink> {
  const { postgres } = config;
  if (postgres) {
    const { connectPostgres } = await import("./postgres/connect.ts");
    return (await import("./postgres/sink.ts")).createPostgresSink(() => connectPostgres(postgres), postgres.schema);
  }
  if (config.kafka) return (await import("./kafka/sink.ts")).createKafkaSink(config.kafka);
  if (config.fabric) return (await import("./fabric/sink.ts")).createFabricSink(config.fabric);
  throw new Error(`export ${config.name} has no sink`);
}
