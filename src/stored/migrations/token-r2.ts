/** In a token of format r2, a backlog is a batch of its own. Other early formats only lack the last fields of r5. */
import { isFields } from '../../base/kinds.ts'

/** @param batch may be damaged, since batches are checked afterwards */
export const migratedBatch = (batch: unknown): unknown =>
  isFields(batch) && batch['arrival'] === 'backlog'
    ? { records: [], targets: [], trailers: batch['trailers'], backlog: batch['records'] }
    : batch
