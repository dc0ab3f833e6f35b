/**
 * Envelopes (KIP-590): a broker forwards a client's request to the active controller as bytes with header and body, and
 * decodes the response in the same way (Kafka: EnvelopeUtils, RequestContext#buildResponseEnvelopePayload).
 */
import { ApiError } from '../protocol/api-error.ts'
import { apiDescription, ApiKey } from '../protocol/api-keys.ts'
import { compiledMessage, encodeMessage, messageTable } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { EnvelopeRequest, EnvelopeResponse, RequestHeader } from '../protocol/generated/types.ts'
import { within } from '../protocol/schema.ts'
import { DecodeError, Reader } from '../protocol/wire.ts'

export interface EnvelopedRequest {
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
  readonly body: object
}

const NO_BYTES = new Uint8Array(0)
/** Placeholder for the client's address, which is not used. */
const NO_ADDRESS = new Uint8Array(4)

/** IPv4 and IPv6. */
const ADDRESS_LENGTHS = [4, 16]
const compact = (text: string): number[] => [text.length + 1, ...new TextEncoder().encode(text)]
/** Version 0 of DefaultPrincipalData: type, name, no delegation token, no tagged fields. */
const ANONYMOUS = Uint8Array.of(0, 0, ...compact('User'), ...compact('ANONYMOUS'), 0, 0)

/**
 * The body of an Envelope request. Fields that `body` lacks get their defaults.
 * @param hasPrincipal the `hasExactResponses` of the cluster, with which controllers ask for a principal
 */
export function encodeEnvelope(request: EnvelopedRequest, hasPrincipal = false): EnvelopeRequest {
  const { apiKey, apiVersion, correlationId, clientId, body } = request
  const header = encodeMessage('RequestHeader', requestHeaderVersion(apiKey, apiVersion), {
    requestApiKey: apiKey,
    requestApiVersion: apiVersion,
    correlationId,
    clientId,
  })
  return {
    requestData: concat(header, encodeMessage(apiDescription(apiKey).request, apiVersion, body)),
    requestPrincipal: hasPrincipal ? ANONYMOUS : NO_BYTES,
    clientHostAddress: NO_ADDRESS,
  }
}

/** The APIs that a controller serves in an envelope (ApiKeys#forwardable). */
const FORWARDABLE: readonly number[] = [
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.AlterConfigs,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.ElectLeaders,
  ApiKey.AlterPartitionReassignments,
  ApiKey.ListPartitionReassignments,
  ApiKey.AlterClientQuotas,
  ApiKey.AlterUserScramCredentials,
  ApiKey.UpdateFeatures,
  ApiKey.UnregisterBroker,
  ApiKey.AllocateProducerIds,
  ApiKey.DescribeQuorum,
  ApiKey.AddRaftVoter,
  ApiKey.RemoveRaftVoter,
]

/**
 * Returns the request in an envelope. As in Kafka, bytes after its end are ignored.
 * @throws ApiError with the error of the envelope
 */
export function decodeEnvelope(envelope: EnvelopeRequest, needsPrincipal = false): EnvelopedRequest {
  const { requestData, requestPrincipal, clientHostAddress } = envelope
  if (needsPrincipal) readOrFail(ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE, () => skipPrincipal(requestPrincipal))
  if (!ADDRESS_LENGTHS.includes(clientHostAddress.length)) throw new ApiError(ErrorCode.INVALID_REQUEST)
  const reader = new Reader(requestData)
  const header = readOrFail(ErrorCode.UNSUPPORTED_VERSION, () => {
    const start = new Reader(requestData)
    return compiledMessage('RequestHeader', requestHeaderVersion(start.int16(), start.int16())).decode(reader)
  })
  const { requestApiKey: apiKey, requestApiVersion: apiVersion, correlationId, clientId } = header as RequestHeader
  if (!FORWARDABLE.includes(apiKey)) throw new ApiError(ErrorCode.INVALID_REQUEST)
  const body = readOrFail(ErrorCode.UNSUPPORTED_VERSION, () =>
    compiledMessage(apiDescription(apiKey).request, apiVersion).decode(reader),
  )
  return { apiKey, apiVersion, correlationId, clientId, body }
}

/** A RangeError stands for an unknown API or version. */
function readOrFail<T>(errorCode: number, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof DecodeError || error instanceof RangeError ? new ApiError(errorCode, error.message) : error
  }
}

/** Nothing is authorized, so the principal only has to be well formed. */
function skipPrincipal(bytes: Uint8Array | null): void {
  const reader = new Reader(bytes ?? NO_BYTES)
  if (reader.int16() !== 0) throw new DecodeError('a principal of an unknown version')
  for (const _ of ['type', 'name']) for (let left = reader.uvarint() - 1; left > 0; left--) reader.int8()
  reader.bool()
  reader.uvarint()
}

/** The body of an Envelope response that contains the response to the inner request. */
export function encodeEnvelopeResponse(request: EnvelopedRequest, body: object): EnvelopeResponse {
  const { apiKey, apiVersion, correlationId } = request
  const header = encodeMessage('ResponseHeader', responseHeaderVersion(apiKey, apiVersion), { correlationId })
  return {
    responseData: concat(header, encodeMessage(apiDescription(apiKey).response, apiVersion, body)),
    errorCode: 0,
  }
}

/**
 * Returns the body of the inner response, or undefined when the envelope itself failed (see its errorCode).
 * @throws DecodeError
 */
export function decodeEnvelopeResponse(
  apiKey: number,
  apiVersion: number,
  { responseData }: EnvelopeResponse,
): object | undefined {
  if (responseData === null) return undefined
  const reader = new Reader(responseData)
  compiledMessage('ResponseHeader', responseHeaderVersion(apiKey, apiVersion)).decode(reader)
  const body = compiledMessage(apiDescription(apiKey).response, apiVersion).decode(reader)
  // Unreached: controllers encode their responses with the same tables.
  if (reader.left !== 0) throw new DecodeError(`${reader.left} bytes left over in an envelope's response`)
  return body
}

function requestHeaderVersion(apiKey: number, apiVersion: number): number {
  return within(messageTable(apiDescription(apiKey).request).flexible, apiVersion) ? 2 : 1
}

function responseHeaderVersion(apiKey: number, apiVersion: number): number {
  return apiKey !== ApiKey.ApiVersions && within(messageTable(apiDescription(apiKey).response).flexible, apiVersion)
    ? 1
    : 0
}

function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(a.length + b.length)
  bytes.set(a)
  bytes.set(b, a.length)
  return bytes
}
