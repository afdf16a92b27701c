import type { JsonObject } from '../../../proto/index.ts'
import { canonicalObject } from '../../api/canonical.ts'
import { metadataOf } from '../../api/metadata.ts'
import { invalidValue } from '../validation/problem.ts'
import { withFamilies } from '../registry/service-families.ts'
import { continuedService, isHealthChecked, takesNodePorts } from '../registry/service-values.ts'
import type { UniqueValueAllocator } from './allocator.ts'
import { internalError, invalid } from '../api-error.ts'
import {
  addressText,
  parseAddress,
  parseNetwork,
  type IpAddressFamily,
} from '../../../base/net/addresses.ts'
import { objectsOf, partOf, textOf } from '../../api/json.ts'
import type { ApiKind } from '../../api/kinds.ts'
import { ServiceIpPortReserver, type ServiceAllocationContext } from './service-ip-port-reserver.ts'
import { addressClaim, addressesOf, claimsOf, nodePortsOf, portClaim } from './claims.ts'
import { numbersOf } from './pool.ts'
import { isWithin, serviceNetwork, type ServiceCidrRange } from './service-ranges.ts'

const FULL = 'range is full'

/** Allocates the cluster IPs and node ports of Services. */
export class ServiceAllocator implements UniqueValueAllocator {
  readonly #kind: ApiKind
  readonly #context: ServiceAllocationContext

  constructor(kind: ApiKind, context: ServiceAllocationContext) {
    this.#kind = kind
    this.#context = context
  }

  plan(given: JsonObject, live: JsonObject | undefined): JsonObject {
    const service = continuedService(given, live)
    const before = live === undefined ? undefined : partOf(live, 'spec')
    const families = this.#context.ranges.networks.map(({ family }) => family)
    const { spec, problems } = withFamilies(partOf(service, 'spec'), before, families)
    if (problems.length > 0) throw invalid(this.#kind, nameIn(service), problems)
    return canonicalObject(this.#kind.schema(), { ...service, spec }, { known: given })
  }

  async allocate(
    service: JsonObject,
    live: JsonObject | undefined,
    isDryRun: boolean,
  ): Promise<JsonObject> {
    const claimant = new ServiceIpPortReserver(this.#context, isDryRun)
    try {
      const addressed = await this.#withAddresses(service, live, claimant)
      return await this.#withPorts(addressed, live, claimant)
    } catch (error) {
      await claimant.rollBack()
      throw error
    }
  }

  async release(before: JsonObject | undefined, now: JsonObject | undefined): Promise<void> {
    const kept = new Set(now === undefined ? [] : claimsOf(now).map(({ path }) => path))
    const left = before === undefined ? [] : claimsOf(before)
    await new ServiceIpPortReserver(this.#context, false).release(
      left.filter(({ path }) => !kept.has(path)),
    )
  }

  async #withAddresses(
    service: JsonObject,
    live: JsonObject | undefined,
    claimant: ServiceIpPortReserver,
  ): Promise<JsonObject> {
    const spec = partOf(service, 'spec')
    if (spec['type'] === 'ExternalName' || spec['clusterIP'] === 'None') return service
    const asked = addressesOf(service)
    const had = new Set(live === undefined ? [] : addressesOf(live))
    const addresses: string[] = []
    for (const [at, family] of (spec['ipFamilies'] as readonly IpAddressFamily[]).entries()) {
      const address = asked[at]
      if (address === undefined) addresses.push(await this.#anyAddress(service, family, claimant))
      else if (had.has(address)) addresses.push(address)
      else addresses.push(await this.#requestedAddress(service, address, claimant))
    }
    return { ...service, spec: { ...spec, clusterIP: addresses[0] ?? '', clusterIPs: addresses } }
  }

  async #requestedAddress(
    service: JsonObject,
    text: string,
    claimant: ServiceIpPortReserver,
  ): Promise<string> {
    const address = parseAddress(text)
    const isKnown = address !== undefined && this.#networks().some((one) => isWithin(one, address))
    const taken = 'provided IP is already allocated'
    const unknown = 'the provided network does not match the current range'
    const name = address === undefined ? text : addressText(address)
    if (isKnown && (await claimant.take(addressClaim(name, service)))) return text
    const why = `failed to allocate IP ${text}: ${isKnown ? taken : unknown}`
    const { clusterIPs } = partOf(service, 'spec')
    throw this.#refusal(service, 'spec.clusterIPs', clusterIPs, why)
  }

  async #anyAddress(
    service: JsonObject,
    family: IpAddressFamily,
    claimant: ServiceIpPortReserver,
  ): Promise<string> {
    for (const network of this.#networks().filter((one) => one.family === family)) {
      for (const value of numbersOf(network, this.#context.random)) {
        const address = addressText({ family, value })
        if (await claimant.takeIfFree(addressClaim(address, service))) return address
      }
    }
    throw internalError(`failed to allocate a serviceIP for Service "${nameIn(service)}": ${FULL}`)
  }

  /** The ranges from the server's flags, then those of the usable ServiceCIDR objects. */
  #networks(): readonly ServiceCidrRange[] {
    const { main, ranges } = this.#context
    const added: ServiceCidrRange[] = []
    main.registry.index.visit({ prefix: 'servicecidrs/' }, ({ stored }) => {
      const object = stored.read()
      const conditions = objectsOf(partOf(object, 'status')['conditions'])
      const isOut = conditions.some(({ type, status }) => type === 'Ready' && status === 'False')
      if (isOut || metadataOf(object)['deletionTimestamp'] !== undefined) return true
      for (const text of (partOf(object, 'spec')['cidrs'] ?? []) as readonly string[]) {
        const network = parseNetwork(text)
        if (network !== undefined) added.push(serviceNetwork(network))
      }
      return true
    })
    return [...ranges.networks, ...added]
  }

  /** Service ports that differ only in protocol share a node port. */
  async #withPorts(
    service: JsonObject,
    live: JsonObject | undefined,
    claimant: ServiceIpPortReserver,
  ): Promise<JsonObject> {
    const spec = partOf(service, 'spec')
    const had = new Set(live === undefined ? [] : nodePortsOf(live))
    const ports = objectsOf(spec['ports'])
    const byNumber = new Map<unknown, number>()
    for (const [at, { port, nodePort }] of ports.entries()) {
      if (nodePort === undefined) continue
      const number = Number(nodePort)
      const why = had.has(number) ? undefined : await this.#claimPort(service, number, claimant)
      if (why !== undefined) {
        throw this.#refusal(service, `spec.ports[${at}].nodePort`, nodePort, why)
      }
      had.add(number)
      if (!byNumber.has(port)) byNumber.set(port, number)
    }
    const given: JsonObject[] = []
    for (const one of ports) {
      const isLeft = one['nodePort'] !== undefined || !takesNodePorts(spec)
      const nodePort = isLeft ? undefined : byNumber.get(one['port'])
      const found = isLeft ? undefined : (nodePort ?? (await this.#anyPort(service, claimant)))
      if (found !== undefined) byNumber.set(one['port'], found)
      given.push(found === undefined ? one : { ...one, nodePort: found })
    }
    const health = await this.#healthPort(service, had, claimant)
    return {
      ...service,
      spec: { ...spec, ...(given.length > 0 ? { ports: given } : {}), ...health },
    }
  }

  /** Allocates `healthCheckNodePort`, on which a load balancer probes for local endpoints. */
  async #healthPort(
    service: JsonObject,
    had: ReadonlySet<number>,
    claimant: ServiceIpPortReserver,
  ): Promise<JsonObject> {
    const spec = partOf(service, 'spec')
    const asked = Number(spec['healthCheckNodePort'] ?? 0)
    if (!isHealthChecked(spec) || had.has(asked)) return {}
    if (asked === 0) return { healthCheckNodePort: await this.#anyPort(service, claimant) }
    const why = await this.#claimPort(service, asked, claimant)
    if (why === undefined) return {}
    throw internalError(`failed to allocate requested HealthCheck NodePort ${asked}: ${why}`)
  }

  /** Returns why the port cannot be claimed, or undefined on success. */
  async #claimPort(
    service: JsonObject,
    port: number,
    claimant: ServiceIpPortReserver,
  ): Promise<string | undefined> {
    const { first, last } = this.#context.ranges.nodePorts
    if (port < first || port > last) {
      return `provided port is not in the valid range. The range of valid ports is ${first}-${last}`
    }
    const isTaken = !(await claimant.take(portClaim(port, service)))
    return isTaken ? 'provided port is already allocated' : undefined
  }

  async #anyPort(service: JsonObject, claimant: ServiceIpPortReserver): Promise<number> {
    const { ranges, random } = this.#context
    for (const port of numbersOf(ranges.nodePorts, random)) {
      if (await claimant.takeIfFree(portClaim(Number(port), service))) return Number(port)
    }
    throw internalError(`failed to allocate a nodePort: ${FULL}`)
  }

  #refusal(service: JsonObject, field: string, value: JsonObject[string] | undefined, why: string) {
    return invalid(this.#kind, nameIn(service), [invalidValue(field, value, why)])
  }
}

function nameIn(service: JsonObject): string {
  return textOf(metadataOf(service)['name'])
}
