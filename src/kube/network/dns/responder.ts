import type { Answer, Question } from 'dns-packet'
import { Namespace, Service } from '../../api/generated/core.ts'
import { EndpointSlice } from '../../api/generated/discovery.ts'
import type { Resource } from '../../api/objects/resource.ts'
import type { KubeWorld } from '../../client/cache/informers.ts'
import { viewOf } from '../../client/cache/view.ts'
import { Forwarder } from './forwarder.ts'
import { isInDomain, RCODE, resolve, type Reply } from './resolve.ts'
import { decoded, encodeQuery, encodeResponse, parseQuery, rcodeOf } from './wire.ts'
import type { Transport } from './wire.ts'
import type { Zone } from './zone.ts'

const SOURCES: readonly Resource[] = [Namespace, Service, EndpointSlice]

/** Answers DNS messages: the cluster's names from the informers, and others from upstream. */
export class Responder {
  readonly #world: KubeWorld
  readonly #zone: Zone
  readonly #forwarder: Forwarder
  #isSynced = false

  constructor(world: KubeWorld, zone: Omit<Zone, 'view'>, upstreams: readonly string[]) {
    const { informers } = world
    this.#world = world
    this.#zone = { ...zone, view: viewOf((resource) => informers.of(resource).cache) }
    this.#forwarder = new Forwarder(world, upstreams)
    void Promise.all(SOURCES.map((resource) => informers.of(resource).synced)).then(() => {
      this.#isSynced = !world.signal.aborted
    })
  }

  /** The response to a message, if it deserves one. */
  async respond(message: Buffer, transport: Transport): Promise<Buffer | undefined> {
    const query = parseQuery(message)
    if (query === undefined) return undefined
    const { question, rcode } = query
    const reply = question === undefined ? { rcode } : await this.#ownReply(question, transport)
    if (reply !== undefined) return encodeResponse(query, reply, transport)
    const outcome = await this.#forwarder.forward(message, transport)
    if (typeof outcome !== 'number') return outcome
    return encodeResponse(query, { rcode: outcome }, transport)
  }

  async #ownReply(question: Question, transport: Transport): Promise<Reply | undefined> {
    // An NXDOMAIN from empty caches would be wrong, and clients would remember it.
    if (!this.#isSynced && isInDomain(question.name, this.#zone.domain)) {
      return { rcode: RCODE.SERVFAIL }
    }
    const reply = resolve(this.#zone, question)
    if (reply?.answers === undefined) return reply
    const name = reply.outsideName
    if (name === undefined) return { ...reply, answers: this.#rotated(reply.answers) }
    const outcome = await this.#forwarder.forward(encodeQuery({ ...question, name }), transport)
    // The alias is true whatever becomes of its target, so it is answered as by CoreDNS: NOERROR.
    if (typeof outcome === 'number' || rcodeOf(outcome) !== RCODE.NOERROR) return reply
    const { answers = [], flag_tc: isTruncated } = decoded(outcome) ?? {}
    return { ...reply, answers: [...reply.answers, ...answers], isTruncated }
  }

  /** Most clients take the first address, so its choice spreads them over a headless Service. */
  #rotated(answers: readonly Answer[]): readonly Answer[] {
    const aliases = answers.filter(({ type }) => type === 'CNAME')
    const rest = answers.slice(aliases.length)
    const first = rest.length > 1 ? this.#world.random.below(rest.length) : 0
    return [...aliases, ...rest.slice(first), ...rest.slice(0, first)]
  }
}
