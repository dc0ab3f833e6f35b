/**
 * DescribeCluster (KIP-919). A broker returns the brokers, a controller the registered controllers. Each rejects
 * requests for the other endpoint type (Kafka: AuthHelper#computeDescribeClusterResponse,
 * ControllerRegistrationsPublisher).
 */
import { ErrorCode } from '../protocol/errors.ts'
import type {
  DescribeClusterRequest,
  DescribeClusterResponseDescribeClusterBroker,
} from '../protocol/generated/types.ts'
import type { MetadataImage } from './metadata-image.ts'
import { controllersRegister } from './features.ts'

const BROKERS = 1
const CONTROLLERS = 2
const NO_CONTROLLER = -1

type Question = { readonly apiVersion: number; readonly body: DescribeClusterRequest }
type Node = DescribeClusterResponseDescribeClusterBroker

/** `controllerId`: a broker. Clients send it their requests for the controller, and it forwards them. */
export function describeBrokers(
  question: Question,
  clusterId: string,
  { brokers }: MetadataImage,
  controllerId: number,
): object {
  const { includeFencedBrokers } = question.body
  const nodes = [...brokers.values()]
    .filter(({ fenced }) => includeFencedBrokers || !fenced)
    .map(({ brokerId, host, port, rack, fenced }) => ({ brokerId, host, port, rack, isFenced: fenced }))
  return refusal(question, BROKERS) ?? { endpointType: BROKERS, clusterId, controllerId, brokers: nodes }
}

/** `listener`: name of the listener whose addresses are returned. */
export function describeControllers(
  question: Question,
  clusterId: string,
  image: MetadataImage,
  leaderId: number,
  listener: string,
): object {
  if (!controllersRegister(image)) return { errorCode: ErrorCode.UNSUPPORTED_VERSION }
  const nodes = [...image.controllers.values()].flatMap(({ controllerId, endPoints }): Node[] => {
    const endPoint = endPoints.find(({ name }) => name === listener)
    return endPoint === undefined
      ? []
      : [{ brokerId: controllerId, host: endPoint.host, port: endPoint.port, rack: null, isFenced: false }]
  })
  // Clients have no address for a leader that has not registered.
  const controllerId = nodes.some(({ brokerId }) => brokerId === leaderId) ? leaderId : NO_CONTROLLER
  return refusal(question, CONTROLLERS) ?? { endpointType: CONTROLLERS, clusterId, controllerId, brokers: nodes }
}

/**
 * Returns the error for an endpoint type that this server does not describe, otherwise undefined. Version 0 has no
 * specific error codes.
 */
function refusal({ apiVersion, body }: Question, served: number): object | undefined {
  const { endpointType } = body
  if (endpointType === served) return undefined
  const errorCode =
    endpointType === BROKERS || endpointType === CONTROLLERS
      ? ErrorCode.MISMATCHED_ENDPOINT_TYPE
      : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE
  return { errorCode: apiVersion === 0 ? ErrorCode.INVALID_REQUEST : errorCode }
}
