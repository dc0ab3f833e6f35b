/** What the check of a service learns of the HTTP requests that the trial has sent. */

/** An HTTP request that the trial has sent to a service. */
export interface SentRequest {
  readonly id: number
  /** Its kind, such as `POST /orders/{id}/pay`. */
  readonly route: string
  /** The key of the entity, if the request is one of its steps. */
  readonly key?: string
  readonly method: string
  readonly path: string
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  /** The machine that got it, such as `client-3`. */
  readonly host: string
  /** Undefined: there was none. The request may have had its effects all the same. */
  readonly response:
    | { readonly status: number; readonly headers: Readonly<Record<string, string>>; readonly body: string }
    | undefined
  /** Why there was no response. */
  readonly error?: string
}
