/**
 * Recognizes the HTTP calls with which a service reports errors to Sentry or exports tracing spans. They may name a
 * record whose processing has failed, so they must not count as a result of that record.
 */
import type { HttpRequest } from './runtime.ts'

/** These are the span APIs of OTLP, Zipkin and Jaeger. A user's API may share a path, so the body is checked too. */
const SPAN_APIS = [
  { path: '/v1/traces', field: '"resourceSpans"' },
  { path: '/api/v2/spans', field: '"traceId"' },
  { path: '/api/traces' },
]

function exportsSpans({ url, headers, body }: HttpRequest): boolean {
  const [address = ''] = url.split('?')
  const api = SPAN_APIS.find(({ path }) => address.endsWith(path))
  if (api === undefined) return false
  if (api.field !== undefined && 'content-encoding' in headers) return true
  return (
    /protobuf|thrift/.test(String(headers['content-type'])) || (api.field !== undefined && body.includes(api.field))
  )
}

export function isTelemetry(masked: HttpRequest): boolean {
  // The path of a URL from a variable may be masked as a secret.
  const request = masked.original ?? masked
  const { url, headers } = request
  const isForSentry = /[?&]sentry_key=/.test(url) || 'x-sentry-auth' in headers
  return isForSentry || /\bOTel\b.*OTLP/.test(String(headers['user-agent'])) || exportsSpans(request)
}
