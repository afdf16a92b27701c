import type { Clock, Random } from '../../../base/index.ts'
import type { JsonValue } from '../../../proto/index.ts'
import { newUid } from '../../api/objects/generate-name.ts'
import { microTimeText } from '../../api/times.ts'
import { userInfo, type ApiUser } from '../authn/user.ts'
import type { AuthzDecision } from '../authz/action.ts'
import type { ApiRequest, ApiResponse, StreamedBodySink } from '../http/message.ts'
import type { RequestInfo } from '../http/request-info.ts'
import { whenSent } from '../http/respond.ts'
import { CONNECTS } from '../http/route.ts'
import type { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import { AuditBodyCopy, withoutManagedFields } from './bodies.ts'
import { objectRef, responseStatus, sourceIps } from './event.ts'
import { ruleFor, type AuditRule, type AuditStage } from './policy.ts'
import { exactText } from '../../api/numbers/exact-json.ts'

/** An audit policy, and where its events go. */
export interface AuditPolicyAndSink {
  readonly rules: readonly AuditRule[]
  /** Takes one event, as a line of JSON. */
  readonly write: (line: string) => void
}

/** The request that a trail follows. */
export interface AuditedRequest {
  readonly request: ApiRequest
  readonly info: RequestInfo
  readonly notes: RequestWarningsAndAudit
}

/** The audit events of one request, in the format `audit.k8s.io/v1`. */
export class RequestAuditRecorder {
  /** Serve this request in place of the original, so that the trail sees its body. */
  readonly request: ApiRequest
  readonly #log: AuditPolicyAndSink
  readonly #audited: AuditedRequest
  readonly #clock: Clock
  readonly #id: string
  readonly #receivedAt: string
  readonly #sent = new AuditBodyCopy()
  readonly #answered = new AuditBodyCopy()
  #user: ApiUser | undefined
  #impersonated: ApiUser | undefined
  #rule: AuditRule | undefined

  constructor(
    log: AuditPolicyAndSink,
    audited: AuditedRequest,
    deps: { clock: Clock; random: Random },
  ) {
    const { request, info } = audited
    // Not `isLong`: a client could then hide its object by sending an `Upgrade` header.
    const hasObject = info.target !== undefined && !CONNECTS.has(info.target.subresource)
    this.request = hasObject ? { ...request, body: this.#sent.reading(request.body) } : request
    this.#log = log
    this.#audited = audited
    this.#clock = deps.clock
    this.#id = /^[\w-]{1,64}$/.exec(request.headers['audit-id'] ?? '')?.[0] ?? newUid(deps.random)
    this.#receivedAt = microTimeText(deps.clock.wallTime())
  }

  /** The policy applies to the user that authenticated, not to one that it impersonates. */
  authenticated(user: ApiUser): void {
    this.#user = user
    this.#rule = ruleFor(this.#log.rules, user, this.#audited.info.action)
    this.#emit('RequestReceived')
  }

  impersonates(user: ApiUser): void {
    this.#impersonated = user
  }

  authorized({ isAllowed, reason }: AuthzDecision): void {
    const { notes } = this.#audited
    notes.annotate('authorization.k8s.io/decision', isAllowed ? 'allow' : 'forbid')
    notes.annotate('authorization.k8s.io/reason', reason)
  }

  /** Returns the response to send. The last event is logged when its body has been produced. */
  finish(given: ApiResponse): ApiResponse {
    const response = { ...given, headers: { ...given.headers, 'audit-id': this.#id } }
    const { info } = this.#audited
    // Health checks are answered without authentication, and are not logged.
    if (this.#user === undefined && response.status === 401) {
      this.#rule = ruleFor(this.#log.rules, undefined, info.action)
    }
    if (this.#rule === undefined) return response
    const copying = this.#copying(response)
    // kube-apiserver logs a failed authentication at this stage only.
    if (info.isLong || this.#user === undefined) this.#emit('ResponseStarted', response)
    if (this.#user === undefined) return response
    return whenSent(copying, () => this.#emit('ResponseComplete', response))
  }

  /** Copies the body if an event will show it: as the object, or as the `Status` in its place. */
  #copying(response: ApiResponse): ApiResponse {
    const { body, status } = response
    const { action, isLong } = this.#audited.info
    const isShown = this.#showsAnswer() && !isLong
    if (body.type === 'whole' && (isShown || status >= 400 || action.verb === 'delete')) {
      for (const piece of body.pieces) this.#answered.add(piece)
    }
    if (body.type !== 'stream' || !isShown) return response
    return {
      ...response,
      body: { ...body, run: (sink: StreamedBodySink) => body.run(this.#answered.writing(sink)) },
    }
  }

  #showsAnswer(): boolean {
    return this.#rule?.level === 'RequestResponse' && this.#audited.info.target !== undefined
  }

  #emit(stage: AuditStage, response?: ApiResponse): void {
    const rule = this.#rule
    if (rule === undefined || rule.omitStages.includes(stage)) return
    const { request, info, notes } = this.#audited
    const sent = response && this.#sent.decode(request.headers['content-type'] ?? 'json')
    const answered = this.#answered.decode(String(response?.headers['content-type']))
    const shown = (value: JsonValue | undefined): JsonValue | undefined =>
      value !== undefined && rule.omitManagedFields ? withoutManagedFields(value) : value
    const annotations = {
      ...(rule.level === 'Metadata' ? withoutPatches(notes.annotations) : notes.annotations),
      ...(this.#answered.isTruncated && { 'audit.k8s.io/truncated': 'true' }),
    }
    const event = {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: rule.level,
      auditID: this.#id,
      stage,
      requestURI: request.url,
      verb: info.action.verb,
      user: this.#user === undefined ? {} : userInfo(this.#user),
      impersonatedUser: this.#impersonated && userInfo(this.#impersonated),
      sourceIPs: sourceIps(request),
      userAgent: request.headers['user-agent']?.slice(0, 1024),
      objectRef: objectRef(info, sent),
      responseStatus: response && responseStatus(response.status, answered),
      requestObject: rule.level === 'Metadata' ? undefined : shown(sent),
      responseObject: this.#showsAnswer() ? shown(answered) : undefined,
      requestReceivedTimestamp: this.#receivedAt,
      stageTimestamp:
        stage === 'RequestReceived' ? this.#receivedAt : microTimeText(this.#clock.wallTime()),
      annotations: Object.keys(annotations).length === 0 ? undefined : annotations,
    }
    this.#log.write(`${exactText(event)}\n`)
  }
}

/** The patch of a mutating webhook is part of the object, which `Metadata` must not reveal. */
function withoutPatches(all: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const isShown = (key: string): boolean => !key.startsWith('patch.webhook.admission.k8s.io/')
  return Object.fromEntries(Object.entries(all).filter(([key]) => isShown(key)))
}
