/** The HTTP calls of a trial's services, as a `check` gets them. */

/** An HTTP call that a service has made, to a host outside the trial or to one of its `services`. */
export interface ServiceCall {
  /** The name of the calling service, or its key in `services`. */
  readonly program: string
  readonly method: string
  /** Whole, with the host: `https://api.example.com/v1/charges?id=3`. */
  readonly url: string
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: string
  /** The body as JSON; undefined: it is none. */
  readonly json: unknown
  /** What the host responded, even if a fault then kept the response from the service; null: nothing. */
  readonly status: number | null
  /** The status is 2xx, so the call has had its effect. */
  readonly isAccepted: boolean
}
