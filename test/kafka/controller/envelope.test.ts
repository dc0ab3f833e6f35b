import { expect, it } from 'vitest'
import { DEFAULT_SERVER_CONFIG } from '../../../src/config/cluster.ts'
import { CONTROLLER_APIS, saysNotController } from '../../../src/kafka/controller/controller-apis.ts'
import {
  decodeEnvelope,
  decodeEnvelopeResponse,
  encodeEnvelope,
  encodeEnvelopeResponse,
} from '../../../src/kafka/controller/envelope.ts'
import { apiDescription, ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'

// Version 4 uses the old header and encoding, version 7 the flexible header and encoding.
it.each([4, 7])('wraps and unwraps CreateTopics version %i both ways', apiVersion => {
  const body = projectMessage<object>('CreateTopicsRequest', apiVersion, {
    topics: [{ name: 't', numPartitions: 3, replicationFactor: 2 }],
    timeoutMs: 9,
  })
  const request = { apiKey: ApiKey.CreateTopics, apiVersion, correlationId: 77, clientId: 'admin', body }
  const envelope = encodeEnvelope(request)
  expect(decodeEnvelope(envelope)).toEqual(request)
  const response = projectMessage<object>('CreateTopicsResponse', apiVersion, {
    topics: [{ name: 't', errorCode: 36, errorMessage: 'exists' }],
  })
  expect(decodeEnvelopeResponse(ApiKey.CreateTopics, apiVersion, encodeEnvelopeResponse(request, response))).toEqual(
    response,
  )
  expect(() => decodeEnvelope({ ...envelope, requestData: envelope.requestData.slice(0, -1) })).toThrow(
    expect.objectContaining({ code: ErrorCode.UNSUPPORTED_VERSION }),
  )
})

it('every API says NOT_CONTROLLER in a form that its response table takes and that an envelope notices', () => {
  for (const [apiKey, api] of CONTROLLER_APIS) {
    const { request, response, max } = apiDescription(apiKey)
    const one: Record<string, object> = {
      CreateTopicsRequest: { topics: [{ name: 't' }] },
      DeleteTopicsRequest: { topics: [{ name: 't' }] },
      CreatePartitionsRequest: { topics: [{ name: 't' }] },
      AlterClientQuotasRequest: { entries: [{ entity: [{ entityType: 'user', entityName: null }] }] },
      AlterUserScramCredentialsRequest: { deletions: [{ name: 'ada', mechanism: 1 }] },
      AlterConfigsRequest: { resources: [{ resourceType: 2, resourceName: 't' }] },
      IncrementalAlterConfigsRequest: { resources: [{ resourceType: 2, resourceName: 't' }] },
    }
    const body = projectMessage<object>(request, max, (one[request] ?? {}) as never)
    const failure = projectMessage<object>(
      response,
      max,
      api.failure(body, ErrorCode.NOT_CONTROLLER, DEFAULT_SERVER_CONFIG) as never,
    )
    expect(saysNotController(failure), response).toBe(true)
    expect(
      saysNotController(
        projectMessage<object>(response, max, api.failure(body, ErrorCode.NONE, DEFAULT_SERVER_CONFIG) as never),
      ),
      response,
    ).toBe(false)
  }
})
