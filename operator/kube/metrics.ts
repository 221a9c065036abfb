/** The operator's metrics. */
import { createTableMetrics, type TableMetrics } from "../../lib/service/metrics.ts";
import { metricTable } from "./metric-definitions.ts";

export type Metrics = TableMetrics<typeof metricTable>;

export const createMetrics = (): Metrics => createTableMetrics(metricTable);
