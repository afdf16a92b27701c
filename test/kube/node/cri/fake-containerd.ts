import { CriClient, type CriMethod } from '../../../../src/kube/node/cri/cri-client.ts'
import type * as cri from '../../../../src/kube/node/cri/generated/messages.ts'
import { RpcError } from '../../../../src/rpc/index.ts'

type Handlers = {
  [M in CriMethod]?: (
    request: cri.Methods[M]['request'],
    signal?: AbortSignal,
  ) => cri.Methods[M]['response'] | Promise<cri.Methods[M]['response']>
}
type Stored = cri.ContainerStatus & { podSandboxId?: string | undefined }

/** containerd in memory, for the states and timings that a real one shows only by chance. */
export class FakeContainerd extends CriClient {
  readonly calls: CriMethod[] = []
  readonly sandboxes = new Map<string, cri.PodSandboxStatus>()
  readonly containers = new Map<string, Stored>()
  isDown = false
  #count = 0
  #subscriber: { onEvent(event: cri.Envelope): void; end(error: Error): void } | undefined

  readonly handlers: Handlers = {
    Version: () => ({ runtimeName: 'containerd', runtimeVersion: 'v2.1.0' }),
    Status: () => ({}),
    ImageStatus: () => ({ image: { id: 'sha256:1' } }),
    ListImages: () => ({ images: [{ id: 'sha256:1' }] }),
    ListPodSandbox: ({ filter }) => ({ items: select(this.sandboxes, filter?.labelSelector) }),
    ListContainers: ({ filter }) => ({
      containers: select(this.containers, filter?.labelSelector),
    }),
    PodSandboxStatus: ({ podSandboxId = '' }) => ({ status: this.sandboxes.get(podSandboxId) }),
    ContainerStatus: ({ containerId = '' }) => ({ status: this.containers.get(containerId) }),
    RunPodSandbox: ({ config }) => {
      const id = `s${++this.#count}`
      const { metadata, labels } = config ?? {}
      const network = { ip: '10.244.1.2' }
      this.sandboxes.set(id, { id, metadata, labels, network, state: 'SANDBOX_READY' })
      return { podSandboxId: id }
    },
    RemovePodSandbox: ({ podSandboxId = '' }) => (this.sandboxes.delete(podSandboxId), {}),
    CreateContainer: ({ podSandboxId, config }) => {
      const id = `c${++this.#count}`
      this.containers.set(id, { ...config, id, podSandboxId, state: 'CONTAINER_CREATED' })
      return { containerId: id }
    },
    StartContainer: ({ containerId }) =>
      this.set(containerId, { state: 'CONTAINER_RUNNING', startedAt: 1e9 }),
    StopContainer: ({ containerId }) =>
      this.set(containerId, { state: 'CONTAINER_EXITED', exitCode: 137, finishedAt: 2e9 }),
    RemoveContainer: ({ containerId = '' }) => (this.containers.delete(containerId), {}),
  }

  constructor(socketPath = '/unused') {
    super(socketPath)
  }

  override async call<M extends CriMethod>(
    method: M,
    request: cri.Methods[M]['request'],
    options?: Parameters<CriClient['call']>[2],
  ): Promise<cri.Methods[M]['response']> {
    if (this.isDown) throw new RpcError('Unavailable', 'Connection dropped')
    this.calls.push(method)
    const handler: Handlers[M] = this.handlers[method]
    if (handler === undefined) throw new RpcError('Unimplemented', method)
    return handler(request, options?.signal)
  }

  override subscribe(
    _filters: readonly string[],
    onEvent: (event: cri.Envelope) => void,
  ): Promise<Error> {
    const { promise, resolve } = Promise.withResolvers<Error>()
    this.#subscriber = { onEvent, end: resolve }
    return promise
  }

  set(id = '', change: cri.ContainerStatus): Record<string, never> {
    this.containers.set(id, { ...this.containers.get(id), ...change })
    return {}
  }

  announceExit(containerId: string): void {
    this.#subscriber?.onEvent({ topic: '/tasks/delete', event: { value: { containerId } } })
  }

  kill(): void {
    this.isDown = true
    this.#subscriber?.end(new Error('Connection dropped'))
  }
}

function select<Item extends Pick<Stored, 'labels'>>(
  items: ReadonlyMap<string, Item>,
  selector: Stored['labels'] = {},
): Item[] {
  return [...items.values()].filter(({ labels }) =>
    Object.entries(selector).every(([key, value]) => labels?.[key] === value),
  )
}
