/**
 * The security APIs of a broker without an authorizer and without client authentication (AclApis, KafkaApis): access
 * control lists are disabled, and delegation tokens are refused.
 */
import { describeScramCredentials } from '../../metadata/scram-image.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

const NO_AUTHORIZER = { errorCode: ErrorCode.SECURITY_DISABLED, errorMessage: 'No Authorizer is configured.' }
const TOKENS_REFUSED = { errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED }
const NO_TIME = -1

export function handleDescribeAcls(_: BrokerContext, request: RpcRequest<'DescribeAcls'>): void {
  request.respond({ ...NO_AUTHORIZER, resources: [] })
}

export function handleCreateAcls(_: BrokerContext, request: RpcRequest<'CreateAcls'>): void {
  request.respond({ results: request.body.creations.map(() => NO_AUTHORIZER) })
}

export function handleDeleteAcls(_: BrokerContext, request: RpcRequest<'DeleteAcls'>): void {
  request.respond({
    filterResults: request.body.filters.map(() => ({ ...NO_AUTHORIZER, matchingAcls: [] })),
  })
}

export function handleDescribeUserScramCredentials(
  { image }: BrokerContext,
  request: RpcRequest<'DescribeUserScramCredentials'>,
): void {
  request.respond(describeScramCredentials(image.scramCredentials, request.body))
}

/** Also SaslAuthenticate: a listener without SASL expects neither. */
export function handleSasl(_: BrokerContext, request: RpcRequest<'SaslHandshake' | 'SaslAuthenticate'>): void {
  request.respond({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, errorMessage: 'This listener does not use SASL.' })
}

export function handleCreateDelegationToken(_: BrokerContext, request: RpcRequest<'CreateDelegationToken'>): void {
  request.respond({
    ...TOKENS_REFUSED,
    principalType: 'User',
    principalName: 'ANONYMOUS',
    tokenRequesterPrincipalType: 'User',
    tokenRequesterPrincipalName: 'ANONYMOUS',
    issueTimestampMs: NO_TIME,
    expiryTimestampMs: NO_TIME,
    maxTimestampMs: NO_TIME,
  })
}

export function handleChangeDelegationToken(_: BrokerContext, request: RpcRequest): void {
  request.respond({ ...TOKENS_REFUSED, expiryTimestampMs: NO_TIME })
}

export function handleDescribeDelegationToken(_: BrokerContext, request: RpcRequest<'DescribeDelegationToken'>): void {
  request.respond({ ...TOKENS_REFUSED, tokens: [] })
}
