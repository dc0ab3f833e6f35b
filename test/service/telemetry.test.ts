import { expect, it } from 'vitest'
import { isTelemetry } from '../../src/service/hosting/telemetry.ts'

const JSON_TYPE = { 'content-type': 'application/json' }

it.each([
  [true, 'http://errors/api/1/envelope/?sentry_key=a', {}, ''],
  [true, 'http://collector:4318/v1/logs', { 'user-agent': 'OTel-OTLP-Exporter-Python/1.27.0' }, ''],
  [true, 'http://collector:4318/v1/logs', { 'user-agent': 'OTel Go OTLP over HTTP/protobuf logs exporter/0.14.0' }, ''],
  [true, 'http://zipkin:9411/api/v2/spans', { ...JSON_TYPE, 'content-encoding': 'gzip' }, ''],
  [true, 'http://collector/otlp/v1/traces', { 'content-type': 'application/x-protobuf' }, ''],
  [true, 'http://collector:4318/v1/traces', JSON_TYPE, '{ "resourceSpans": [] }'],
  [true, 'http://zipkin:9411/api/v2/spans', JSON_TYPE, '[{"traceId":"a"}]'],
  [true, 'http://jaeger:14268/api/traces?format=jaeger.thrift', { 'content-type': 'application/x-thrift' }, ''],
  [false, 'http://parcels/v1/traces', JSON_TYPE, '{"parcel":1000001}'],
  [false, 'http://parcels/api/traces', JSON_TYPE, '{"parcel":1000001}'],
  [false, 'http://bridges/api/v2/spans', JSON_TYPE, '[{"bridge":1000001}]'],
  [false, 'http://audit/v1/logs', { 'content-type': 'application/x-protobuf' }, ''],
])('telemetry is %s for %s with %j', (expected, url, headers, body) => {
  expect(isTelemetry({ method: 'POST', url, headers, body })).toBe(expected)
})

it('recognizes a call whose path is masked', () => {
  const original = { method: 'POST', url: 'http://zipkin/api/v2/spans', headers: {}, body: '[{"traceId":"a"}]' }
  expect(isTelemetry({ ...original, url: 'http://zipkin/[ZIPKIN_URL.path]', original })).toBe(true)
})
