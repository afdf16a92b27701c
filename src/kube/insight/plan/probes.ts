// What can be told of a probe's port without running the container. Pure.
import type { Pod } from '../../api/generated/core.ts'

/** A probe that must pass before a pod is ready, at a port that its pod does not declare. */
export interface UndeclaredPortProbe {
  /** Such as `the readiness probe of the container web`. */
  readonly title: string
  /** A name makes the probe fail. A program may listen at a number that it does not declare. */
  readonly port: string | number
}

/** A pod that declares no port at all tells nothing about a number. */
export function strayProbes({ spec }: Pod): readonly UndeclaredPortProbe[] {
  const containers = [...(spec.initContainers ?? []), ...spec.containers]
  const numbers = containers.flatMap(({ ports = [] }) => ports.map((one) => one.containerPort))
  return containers.flatMap((container) =>
    (['startup', 'readiness'] as const).flatMap((kind) => {
      const probe = container[`${kind}Probe`]
      const port = (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port
      if (port === undefined) return []
      const isStray =
        typeof port === 'string'
          ? !container.ports?.some(({ name }) => name === port)
          : numbers.length > 0 && !numbers.includes(port)
      return isStray ? { title: `the ${kind} probe of the container ${container.name}`, port } : []
    }),
  )
}

/** Why a pod can never pass its probes, in words. */
export function lackOfPort(pod: Pod): string | undefined {
  const stray = strayProbes(pod).find(({ port }) => typeof port === 'string')
  return (
    stray &&
    `${stray.title} uses the port "${stray.port}", but the container has no port of that name`
  )
}
