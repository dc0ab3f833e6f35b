/** `kafka-trial`: what a user's own code may import. Everything else is free to change. */
/// <reference types="node" preserve="true" />
import './base/runtime/require-node.ts'

export { defineService } from './service/hosting/workload/define-service.ts'
export type { ServiceCall } from '../workloads/user/scripts/service-calls.ts'
export type {
  FedTopicDefinition,
  IsolationDefinition,
  OwnDatabase,
  PostgresDefinition,
  ProgramDefinition,
  RedisDefinition,
  ServiceDefinition,
  ServiceOptions,
  SqliteDefinition,
  StoreDefinition,
} from './service/definition/definition.ts'
export type { SinkDefinition } from './service/definition/sink-definition.ts'
export type { ExpectedFailure } from './config/expected-failure.ts'
export type { FailureResponse } from './base/failure-response.ts'
export type {
  FedRecord,
  HttpCall,
  HttpResponse,
  RecordData,
  RecordHeaders,
  RegistryDefinition,
  ResponseBody,
  ResponseDefinition,
  SamplesDefinition,
  SchemaDefinition,
  SchemaOptions,
  Seed,
  SeedRow,
  WrittenTopicDefinition,
} from './service/definition/feeds/definition.ts'
export type { RequestDefinition, RequestHeaders } from './service/hosting/requests/definition.ts'
export type {
  ApiDefinition,
  ApiInvocation,
  ApiOperation,
  ApiRequest,
  ApiResponse,
} from './service/hosting/api/definition.ts'
export type { Consistency } from '../checkers/consistency/check-calls.ts'
export type { SentRequest } from '../workloads/user/scripts/sent-request.ts'
export type { ConditionOptions } from './config/conditions.ts'
export type { BrokenKind, LateTopic, ServiceLimits } from './service/definition/feeds/options.ts'
export type {
  EntityDefinition,
  EntityStep,
  RecordStep,
  RequestStep,
  SampleStep,
} from './service/definition/input/definition.ts'
export { fromResponse } from './service/definition/input/response-references.ts'
export { uuidOf } from './service/definition/feeds/uuid-of.ts'
export { defineWorkload } from '../workloads/user/define-workload.ts'
export type { WorkloadDefinition } from '../workloads/user/define-workload.ts'
export { OperationFailed } from '../workloads/user/operations/definition.ts'
export type {
  ClientIdentity,
  GeneratorDefinition,
  Invocation,
  Invoke,
} from '../workloads/user/operations/definition.ts'
export type { ModuleContext } from './service/hosting/operations/definition.ts'
export type { OperationStats } from './history/operation-stats.ts'
export type { ClusterDefinition } from '../workloads/user/given-cluster.ts'
export type { ClusterFacts } from './config/described-cluster.ts'
export type {
  FinishedTrial,
  JudgedTrial,
  LoggedRecord,
  SqliteDatabase,
  UserFinding,
} from '../workloads/user/scripts/finished-trial.ts'
export type { ClientOperation, FaultTarget, NemesisContext, NemesisFault } from '../workloads/user/nemesis-context.ts'
export type { ScriptContext } from '../workloads/user/scripts/script-context.ts'
export type { HistoryChecker, NamedChecker } from '../workloads/user/scripts/history-checkers.ts'
export type { PipelineChecker } from '../workloads/user/scripts/pipeline-checker.ts'
export { KafkaError, TransactionError } from '../workloads/user/scripts/kafka-errors.ts'
export type { AsyncAdmin } from '../workloads/user/scripts/async-admin.ts'
export type { AsyncConsumer, AsyncRebalanceListener, RecordHandler } from '../workloads/user/scripts/async-consumer.ts'
export type { ConsumedRecord } from '../workloads/user/scripts/consumed-record.ts'
export type { AsyncShareConsumer, SharedRecord } from '../workloads/user/scripts/async-share-consumer.ts'
export type { AsyncProducer, RecordToSend } from '../workloads/user/scripts/async-producer.ts'
export type { DatabaseTransaction } from '../workloads/clients/databases/external-database.ts'
export type { SqlRow, SqlTransaction, SqlValue } from '../workloads/clients/databases/sql-database.ts'
export type { OpenOperation, Workload } from '../workloads/contract.ts'
export { defineConfig } from './trial/input/load-config.ts'
export type { TrialConfig } from './trial/input/load-config.ts'
export { TrialError } from './base/trial-error.ts'
export type { UserHistory as History, UserOperation as Operation } from '../workloads/user/scripts/user-history.ts'
export type { Json } from './history/operation.ts'
export type { AdminConfig, ConsumerConfig, ProducerConfig, ShareConsumerConfig } from './config/client.ts'
export { checkHistory } from '../checkers/recorded/check-history.ts'
export type { CheckHistoryOptions } from '../checkers/recorded/check-options.ts'
export type { HistoryFinding, HistoryVerdict, HistoryEvent } from '../checkers/recorded/check-history.ts'
export { checkLinearizability, LinearizabilityCheck } from '../checkers/linearizability/check-linearizability.ts'
export type { LinearizabilityOptions } from '../checkers/linearizability/check-linearizability.ts'
export { linearizabilityChecker } from '../checkers/linearizability/linearizability-checker.ts'
export { MODELS } from '../checkers/linearizability/models.ts'
export { sameValue } from '../checkers/linearizability/model.ts'
export type { Call, Model, Output } from '../checkers/linearizability/model.ts'
export type { ResultType } from '../checkers/result-types.ts'
export type { Counterexample, LinearizabilityResult, OperationInfo } from '../checkers/linearizability/result.ts'
