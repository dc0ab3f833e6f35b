/** The headers by which the receiver of an HTTP call recognises a repeat. */
export const IDEMPOTENCY_HEADER = /idempoten(?:cy|ce)[-_]?(?:key|token)$/
