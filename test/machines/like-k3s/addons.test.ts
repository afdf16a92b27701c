import { test, type Test } from 'tap'
import { ingress } from '../../../src/kube/addons/ingress/addon.ts'
import { Service } from '../../../src/kube/api/generated/core.ts'
import { IngressClass } from '../../../src/kube/api/generated/networking.ts'
import { StorageClass } from '../../../src/kube/api/generated/storage.ts'
import { addonsLike } from '../../../src/kube/control-plane/like-k3s/addons.ts'
import { K3S } from '../../../src/kube/control-plane/like-k3s/index.ts'
import { CONTROL_PLANE_SETTINGS } from '../../../src/kube/settings/control-plane.ts'
import { givenBy, readSettings } from '../../../src/base/settings/setting.ts'
import { startApi } from '../../harness/api/api.ts'
import { worldOf } from '../../harness/api/world.ts'

const DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class'
const DEFAULT_INGRESS = 'ingressclass.kubernetes.io/is-default-class'

function addonsWith(...flags: readonly string[]) {
  return addonsLike(K3S, readSettings(CONTROL_PLANE_SETTINGS, givenBy(['--addons=*', ...flags])))
}

async function start(t: Test) {
  const { client } = worldOf(t, (await startApi(t)).client())
  /** The objects that the add-ons would create, by `KIND/NAME`. */
  const objectsWith = async (...flags: readonly string[]) => {
    const lists = await Promise.all(addonsWith(...flags).map(async (one) => one.objects?.(client)))
    const all = lists.flatMap((list) => list ?? [])
    return new Map(
      all.map((one) => [`${one.resource.kind}/${one.object.metadata.name}`, one.object]),
    )
  }
  return { client, objectsWith }
}

void test('--disable omits the add-on objects of each named k3s component', async (t) => {
  const { objectsWith } = await start(t)
  const usual = [...(await objectsWith()).keys()]
  const lostBy = async (name: string): Promise<readonly string[]> => {
    const left = await objectsWith(`--disable=${name}`)
    return usual.filter((key) => !left.has(key))
  }
  t.same(await lostBy('traefik'), ['HelmChart/traefik'])
  t.same(await lostBy('local-storage'), ['StorageClass/local-path'])
  t.same(await lostBy('coredns'), ['Service/kube-dns'])
  t.same(await lostBy('metrics-server'), ['ClusterRole/keelson:metrics-reader'])
  t.ok((await lostBy('helm-controller')).includes('HelmChart/traefik'))
  t.notMatch(JSON.stringify([...(await objectsWith('--disable=local-storage'))]), DEFAULT_CLASS)
  t.notOk(usual.includes('IngressClass/keelson'))
  t.ok((await objectsWith('--addons=*,ingress')).has('IngressClass/keelson'))
})

void test('k3s-like add-ons yield to existing default classes and a taken DNS IP', async (t) => {
  const { client, objectsWith } = await start(t)
  const markOf = (object: unknown, mark: string) =>
    (object as StorageClass).metadata.annotations?.[mark]
  const state = async () => {
    const objects = await objectsWith()
    const [ingressClass] = (await ingress.objects?.(client)) ?? []
    return [
      markOf(objects.get('StorageClass/local-path'), DEFAULT_CLASS),
      markOf(ingressClass?.object, DEFAULT_INGRESS),
      (objects.get('Service/kube-dns') as Service).spec.clusterIP,
    ]
  }
  t.same(await state(), ['true', 'true', '10.0.0.10'])
  await client.create(StorageClass, {
    metadata: { name: 'longhorn', annotations: { [DEFAULT_CLASS]: 'true' } },
    provisioner: 'driver.longhorn.io',
  })
  await client.create(IngressClass, {
    metadata: { name: 'traefik', annotations: { [DEFAULT_INGRESS]: 'true' } },
    spec: { controller: 'traefik.io/ingress-controller' },
  })
  await client.create(Service, {
    metadata: { namespace: 'default', name: 'early' },
    spec: { clusterIP: '10.0.0.10', ports: [{ port: 53 }] },
  })
  t.strictSame(await state(), ['false', 'false', undefined])
})
