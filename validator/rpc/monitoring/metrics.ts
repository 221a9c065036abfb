/** The validator's metrics. */
import { createTableMetrics, type TableMetrics } from "../../../lib/service/metrics.ts";
import { metricTable } from "./metrics-table.ts";

export type Metrics = TableMetrics<typeof metricTable>;

export const createMetrics = (seat: string): Metrics => createTableMetrics(metricTable, { seat });
