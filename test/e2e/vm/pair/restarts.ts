// Processes that are killed, and machines that shut down and boot.
import { problemsOf } from './doctor.ts'
import { ADDRESSES } from './machines.ts'
import { apply, podOf, serviceOf } from './objects.ts'
import type { PairStep } from './step.ts'
import { checkWays } from './ways.ts'

const CONTAINERS = "find /sys/fs/cgroup/kubepods.slice -name 'cri-containerd-*.scope' | sort"
const WEB_IS_READY = 'retry kubectl wait --for=condition=Ready pods -l app=web --timeout=150s'
/** The nodes share the addresses by a hash, so of several addresses each node has one. */
const BALANCERS = ['a', 'b', 'c', 'd']
const POOL_ADDRESSES = "ip -4 -o address | grep -o '192.168.50.2..' | sort | xargs"
/** Writes to an export of its own node while it stops. */
const NFS_WRITER = podOf(
  'nfs',
  'm2',
  "trap 'sleep 5; echo written >/data/last; exit' TERM; sleep inf & wait",
  {
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    spec: {
      terminationGracePeriodSeconds: 30,
      volumes: [{ name: 'data', nfs: { server: ADDRESSES.m2, path: '/srv/export' } }],
    },
  },
)

const kill: PairStep = {
  name: 'kill',
  title: 'pods outlive a kill -9 of Keelson, and start again after one of their shims',
  async run(t, pair) {
    const { m1, m2 } = pair
    const before = await m2.run(CONTAINERS)
    await m2.run(`for pid in $(cat /sys/fs/cgroup/system.slice/keelson.service/cgroup.procs); do
      grep -qs containerd-shim /proc/$pid/comm || kill -9 $pid || true; done`)
    await m1.run('retry kubectl exec web-m2 -- true')
    t.equal(await m2.run(CONTAINERS), before, 'the same containers run')
    await checkWays(t, pair)

    await m2.run('systemctl kill --signal=KILL keelson')
    await m1.run(`retry kubectl exec web-m2 -- true; ${WEB_IS_READY}`)
    await checkWays(t, pair)
    t.equal(await m2.run('pgrep -xc httpd'), '1', 'no container runs twice')
  },
}

const shutdown: PairStep = {
  name: 'shutdown',
  title: 'a node hands its traffic over when it shuts down, and serves again after its boot',
  async run(t, pair) {
    const { m1, m2 } = pair
    const balancers = BALANCERS.map((name) =>
      serviceOf(name, { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 80 }] }),
    )
    await m2.run(`install -d -m 1777 /srv/export; echo '/srv/export *(rw)' >/etc/exports
      systemctl enable --now nfs-server`)
    await m1.run(`kubectl -n kube-system create configmap keelson-cloud-provider \\
        --from-literal=addresses=192.168.50.200-192.168.50.209
      ${apply(...balancers, NFS_WRITER)} kubectl wait --for=condition=Ready pod/nfs --timeout=150s`)
    const held = await m2.run(`rm -f /var/log/notes/web; sleep 15; retry eval "${POOL_ADDRESSES}"`)
    const [address = ''] = held.split(' ')
    await m1.run(`systemd-run --unit=client --quiet bash -c 'while sleep 1; do
      page=$(curl -sS --max-time 5 ${address}/node 2>&1); echo "$page" | tr -s " "
      ip -4 -o address | grep -q " ${address}/" && echo " m1 holds the address"
      done >/root/client.log'
      retry grep -qs m2 /root/client.log`)
    await m2.reboot()
    await m1.run(WEB_IS_READY)
    await checkWays(t, pair)
    const seen = await m1.run('systemctl stop client; sort -u /root/client.log')
    t.equal(seen, 'm1\n m1 holds the address\n m2', 'no request fails, and the address moves')
    t.equal(await m2.run('cat /var/log/notes/web'), 'preStop\nTERM')
    t.equal(await m2.run('cat /srv/export/last'), 'written', 'NFS has outlived the pods')
    await m1.run(`kubectl delete pod nfs --now; kubectl delete service ${BALANCERS.join(' ')}
      kubectl -n kube-system delete configmap keelson-cloud-provider`)
    await m2.run('systemctl disable --now nfs-server; rm -r /srv/export; : >/etc/exports')
  },
}

const reboot: PairStep = {
  name: 'reboot',
  title: 'the cluster passes its self-test after the only member has rebooted',
  async run(t, pair) {
    const { m1, m2 } = pair
    const before = await m2.run(CONTAINERS)
    await m1.run('rm -f /var/log/notes/web')
    await m1.reboot()
    await m1.run(`retry kubectl exec web-m1 -- true; ${WEB_IS_READY}`)
    await checkWays(t, pair)
    t.equal(await m1.run('cat /var/log/notes/web'), 'preStop\nTERM')
    t.equal(await m2.run(CONTAINERS), before, "the other node's pods have kept running")
    t.strictSame(await problemsOf(m1, '--try'), [])
  },
}

export const RESTARTS: readonly PairStep[] = [kill, shutdown, reboot]
