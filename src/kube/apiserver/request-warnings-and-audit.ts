/** What the steps of one request report beside its result. A retried step may repeat itself. */
export class RequestWarningsAndAudit {
  /** The response headers that name the request's FlowSchema and priority level. */
  flowHeaders: Readonly<Record<string, string>> | undefined
  #warnings: Set<string> | undefined
  #annotations: Map<string, string> | undefined

  /** Adds a `Warning` header to the response, also if the request is refused. */
  warn(text: string): void {
    this.#warnings ??= new Set()
    this.#warnings.add(text)
  }

  /** Sets an annotation of the request's audit events. */
  annotate(key: string, value: string): void {
    this.#annotations ??= new Map()
    this.#annotations.set(key, value)
  }

  get warnings(): readonly string[] {
    return this.#warnings === undefined ? [] : [...this.#warnings]
  }

  get annotations(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.#annotations ?? [])
  }
}
