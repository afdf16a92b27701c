// The add-ons of a cluster with `--like`. They differ only in the objects that they bring along,
// which are created if they are missing, and never changed.
import { addressText, boundsOf, parseNetwork } from '../../../base/net/addresses.ts'
import { defaultObject, type Addon, type AddonDefaultObject } from '../../addons/addon.ts'
import { HelmChart } from '../../addons/helm/resources.ts'
import { Service } from '../../api/generated/core.ts'
import { StorageClass } from '../../api/generated/storage.ts'
import type { KubeClient } from '../../client/kube-client.ts'
import { selectAddons } from '../controller-selection.ts'
import type { ControlPlaneSettings } from '../../settings/control-plane.ts'
import type { DistributionProfile } from './likeness.ts'

type AddonDefaultObjects = readonly AddonDefaultObject[]
type AddonObjectsTransform = (
  objects: AddonDefaultObjects,
  client: KubeClient,
) => Promise<AddonDefaultObjects>
type AddonSelectionSettings = Pick<
  ControlPlaneSettings,
  'addons' | 'disable' | 'serviceClusterIpRange'
>

const DEFAULT_MARK = 'storageclass.kubernetes.io/is-default-class'

/** An add-on that `--addons` names runs even if the likeness would leave it out. */
export function addonsLike(
  likeness: DistributionProfile,
  choices: AddonSelectionSettings,
): readonly Addon[] {
  const { addons: entries, disable, serviceClusterIpRange } = choices
  const { storageClass, ingress, dnsOffset } = likeness
  const replaced = Object.entries(likeness.addons).filter(([name]) => disable.includes(name))
  const leftOut = ['ingress', ...replaced.map(([, addon]) => addon)]
  const className = disable.includes('local-storage') ? undefined : storageClass
  const dnsAddress = addressAt(serviceClusterIpRange, dnsOffset)
  const changes = new Map<string, AddonObjectsTransform>([
    ['local-volumes', async (objects) => objects.flatMap((one) => withClass(one, className))],
    [
      'helm',
      async (own) => (disable.includes(ingress.name) ? own : [...own, await chart(ingress)]),
    ],
    [
      'dns',
      async (objects, client) =>
        disable.includes('coredns') ? [] : withAddress(objects, dnsAddress, client),
    ],
  ])
  return selectAddons(entries)
    .filter(({ name }) => entries.includes(name) || !leftOut.includes(name))
    .map((addon) => {
      const change = changes.get(addon.name)
      if (change === undefined) return addon
      return {
        ...addon,
        objects: async (client) => change((await addon.objects?.(client)) ?? [], client),
      }
    })
}

/** A twin of the class that may become the default takes that role. */
function withClass(one: AddonDefaultObject, name: string | undefined): AddonDefaultObjects {
  const original = one.object as StorageClass
  const { annotations = {} } = original.metadata
  if (one.resource !== StorageClass || !(DEFAULT_MARK in annotations)) return [one]
  const metadata = { name: original.metadata.name }
  const plain = defaultObject(StorageClass, { ...original, metadata })
  if (name === undefined) return [plain]
  return [defaultObject(StorageClass, { ...original, metadata: { name, annotations } }), plain]
}

/** An address that another Service has would keep the add-on from starting. */
async function withAddress(
  objects: AddonDefaultObjects,
  clusterIP: string | undefined,
  client: KubeClient,
): Promise<AddonDefaultObjects> {
  const { items } = await client.list(Service)
  if (items.some(({ spec }) => spec.clusterIPs?.includes(clusterIP ?? ''))) return objects
  return objects.map((one) => {
    if (one.resource !== Service) return one
    const service = one.object as Service
    return defaultObject(Service, { ...service, spec: { ...service.spec, clusterIP } })
  })
}

/** Nodes serve DNS over IPv4 wherever pods have it. Undefined if the range is too small. */
function addressAt(cidrs: string, offset: number): string | undefined {
  const networks = cidrs.split(',').flatMap((cidr) => parseNetwork(cidr.trim()) ?? [])
  const network = networks.find(({ address }) => address.family === 'IPv4') ?? networks[0]
  if (network === undefined) return undefined
  const [first, last] = boundsOf(network)
  const value = first + BigInt(offset)
  return value < last ? addressText({ family: network.address.family, value }) : undefined
}

async function chart({
  name,
  repo,
  version,
  values,
}: DistributionProfile['ingress']): Promise<AddonDefaultObject> {
  const { stringify } = await import('yaml')
  const spec = { chart: name, repo, version, valuesContent: stringify(values) }
  return defaultObject(HelmChart, { metadata: { namespace: 'kube-system', name }, spec })
}
