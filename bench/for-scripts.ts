/**
 * What scripts and tests of this repository import of the compiled program, in one module: `npm run build` bundles the
 * program, so `dist` has no file for every source.
 */
export { COMPRESSION_TYPES } from '../src/base/compression-type.ts'
export { DEFAULT_GENERATE_OPTIONS } from '../src/plan/generate-options.ts'
export { generatePlan } from '../src/plan/generate-plan.ts'
export { ALL_API_KEYS, advertisedVersions, apiDescription, apiName } from '../src/kafka/protocol/api-keys.ts'
export { DecodeError, decodeMessage, encodeMessage, messageTable, messageTables } from '../src/kafka/protocol/codec.ts'
export { compress, expand, MAX_EXPANDED_BYTES } from '../src/kafka/protocol/compression/compress.ts'
export { decodeRequest, decodeResponse, encodeFrame } from '../src/kafka/protocol/frame-bytes.ts'
export { decodeMetadataRecord, encodeMetadataRecord, metadataRecord } from '../src/kafka/protocol/metadata-records.ts'
export { controlTypeOf } from '../src/kafka/protocol/records/control-records.ts'
export {
  batchPositions,
  buildBatch,
  isValidBatch,
  lastOffsetOf,
  readRecords,
  recordCountOf,
  stampOffsets,
} from '../src/kafka/protocol/records/record-batch.ts'
export { runCampaign } from '../src/campaign/subjects/simulation/simulated-subject.ts'
export { measureGuarantees } from '../src/campaign/guarantees.ts'
export { inProcessExecutor } from '../src/campaign/subjects/simulation/executors/in-process-executor.ts'
export { threadExecutor } from '../src/campaign/subjects/simulation/executors/thread-executor.ts'
export { WorkerPool } from '../src/campaign/subjects/simulation/executors/worker-pool.ts'
export { runPlan, runTrial } from '../src/trial/run-plan.ts'
export { findWorkload, WORKLOADS } from '../workloads/index.ts'
export { loadConfiguredWorkloads } from '../src/trial/input/load-config.ts'
export { findReproduction } from '../src/replay/reproduction.ts'
export { replayPlan } from '../src/replay/replay-pin.ts'
export { serviceOutput } from '../src/replay/service-output.ts'
export { terminalDigest } from '../reports/text/terminal-digest.ts'
