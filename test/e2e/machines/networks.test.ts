// The first day of one cluster whose machines are each in another kind of network.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { IMAGE, PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { MAIN, startProgram } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { DISK_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { applyShape, onRouter, SHAPES, STRICT_SOURCES } from './network-shapes.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const PAYLOAD = 'a-secret-of-the-shop'
const SERVE = `mkdir -p /www/cgi-bin; cd /www; echo ${PAYLOAD} >index.html
printf '#!/bin/sh\\necho\\necho $REMOTE_ADDR' >cgi-bin/client; chmod +x cgi-bin/client
trap exit TERM; httpd -f -p 0.0.0.0:80 & wait`
const DROP_IN = `[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.crun.options]
Root = "/run/crun-state"`

const missing = ['wg', 'wireguard-go', 'crun', 'tcpdump'].filter((name) => !findProgram(name))
const skip = (await needsNodes()).skip || (missing.length > 0 && `not installed: ${missing.join()}`)

function webPod(name: string, spec: object): string {
  const readinessProbe = { tcpSocket: { port: 80 }, periodSeconds: 1, timeoutSeconds: 30 }
  const containers = [{ name, image: IMAGE, command: ['sh', '-c', SERVE], readinessProbe }]
  const metadata = { name, labels: { app: name } }
  return JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, ...spec } })
}

void test(
  'a cluster works across a LAN, another subnet, a cloud network and NAT',
  { skip },
  async (t) => {
    const addHost = await startHosts(t)
    // A machine that joins is tried against the first Node by name.
    const server = await addHost('a-server')
    const { kubectl } = server
    const hosts = {
      lan: await addHost('lan'),
      subnet: await addHost('subnet'),
      cloud: await addHost('cloud'),
      nat: await addHost('nat'),
    }
    const { lan, subnet, cloud, nat } = hosts
    const names = Object.keys(hosts) as (keyof typeof hosts)[]
    for (const name of names) await applyShape(hosts[name], SHAPES[name])
    await server.shell(STRICT_SOURCES)
    await lan.shell(
      'mkdir -p /etc/keelson/containerd.d; cat >/etc/keelson/containerd.d/a.toml',
      DROP_IN,
    )

    /** The last answer is judged, so that a failure shows it. */
    const soon = async (ask: () => Promise<string>, wanted: RegExp): Promise<[string, RegExp]> => {
      let got = ''
      const holds = async () => wanted.test((got = await ask().catch(String)))
      await until(String(wanted), holds, PATIENCE_MS).catch(() => undefined)
      return [got, wanted]
    }
    const install = (host: Host, ...args: string[]) => {
      const line = [process.execPath, MAIN, ...args, '--install', ...DISK_FLAGS]
      return host.machine.run(['sh', '-c', 'PATH=$0:$PATH "$@" 2>&1 || :', host.bin, ...line])
    }
    const routeTo = async (name: string) => {
      const cidr = await kubectl(`get node/${name} -o=jsonpath={.spec.podCIDR}`)
      return () => server.shell(`ip route show proto 107 ${cidr}`)
    }
    const wget = (url: string) => `timeout 10 busybox wget -Y off -qO- ${url}`

    await t.test(
      'init lists the ports that it opens, and runs test pods without a registry',
      async (t) => {
        const dropIn = '/etc/keelson/containerd.d/bad.toml'
        await server.shell(`install -D /dev/null ${dropIn}; cat >${dropIn}`, 'oom_score = "low"')
        t.match(await install(server, 'init'), /containerd rejects .* \/etc\/keelson\/containerd.d/)
        await server.shell(`rm ${dropIn}`)
        const said = await install(server, 'init')
        t.match(said, /opens these ports:\n +TCP 6443[^]*80 and 443/)
        t.match(said, /^ok: policy[^]*^warning: registry[^]*^the node a-server is ready/m)
      },
    )

    await t.test(
      'machines in each kind of network join, and get a direct route or a tunnel as needed',
      async (t) => {
        const line = (await server.keelson('token', 'create')).split(' ').slice(1)
        const joins = names.map(async (name) => {
          const said = await install(
            hosts[name],
            ...line,
            ...(name === 'nat' ? ['--taint=home=yes:NoSchedule'] : []),
          )
          for (const check of ['logs', 'exec', 'dns', 'volume', 'service', 'nodeport', 'policy']) {
            t.match(
              said,
              new RegExp(`^ok: ${check}: .*\\(tested on ${name}, \\S+\\)$`, 'm'),
              `${name}: ${check}`,
            )
          }
          t.match(...(await soon(await routeTo(name), SHAPES[name].route)))
        })
        await Promise.all(joins)
        t.equal(await kubectl('get node/nat -o=jsonpath={.spec.taints[*].key}'), 'home')
        t.match(
          ...(await soon(
            () => kubectl('get --raw=/apis/metrics.k8s.io/v1beta1/nodes/nat'),
            /"memory"/,
          )),
        )
        t.match(
          ...(await soon(() => kubectl('get namespaces,pv -o=name'), /^(?![^]*(-try-|volume))/)),
        )
      },
    )

    await t.test(
      "a RuntimeClass runs a pod with the host's crun, configured by a containerd drop-in",
      async (t) => {
        await lan.keelson('image', 'load', await writeImage(lan.machine.dir))
        await kubectl('create namespace shop')
        await kubectl(`wait serviceaccount/default runtimeclass/crun --for=create ${WAIT}`)
        await kubectl('create -f -', webPod('web', { nodeName: 'lan', runtimeClassName: 'crun' }))
        await kubectl(`wait pod/web --for=condition=Ready ${WAIT}`)
        const id = await kubectl('get pod/web -o=jsonpath={..containerID}')
        t.match(await lan.shell('crun --root /run/crun-state/k8s.io list -q'), id.split('//')[1])
      },
    )

    await t.test(
      "a load balancer uses the nodes' addresses, but yields a port that the host uses",
      async (t) => {
        const field = (path: string, name = 'web') =>
          kubectl(`get svc/${name} -o=jsonpath={${path}}`)
        const fromOutside = (host: Host, path = '') =>
          onRouter(host, wget(`http://${host.machine.ip}/${path}`))
        await kubectl('expose pod/web --port=80 --type=LoadBalancer')
        t.match(...(await soon(() => field('..ingress[*].ip'), new RegExp(`^${lan.machine.ip}$`))))
        t.match(...(await soon(() => fromOutside(lan, 'cgi-bin/client'), /^10\.243\.0\.1\n/)))
        t.match(...(await soon(() => fromOutside(server), new RegExp(PAYLOAD))))
        t.equal(await server.shell(wget(`http://127.0.0.1:${await field('..nodePort')}`)), PAYLOAD)
        const clusterIp = await field('.spec.clusterIP')
        t.match(
          ...(await soon(() => subnet.shell(wget(`http://${clusterIp}`)), new RegExp(PAYLOAD))),
        )

        await kubectl('expose pod/web --port=80 --type=LoadBalancer --name=rival')
        t.match(...(await soon(() => field('..conditions[0].reason', 'rival'), /^PortInUse$/)))
        await server.shell(
          'mkdir /run/www; echo host >/run/www/index.html; busybox httpd -h /run/www',
        )
        t.match(...(await soon(() => fromOutside(server), /^host/)))
        t.match(...(await soon(() => kubectl('get events'), /HostPortUnavailable.*80\/TCP/)))

        const ports = [{ containerPort: 80, hostPort: 80 }]
        const containers = [{ name: 'clash', image: IMAGE, command: ['sh', '-c', SERVE], ports }]
        await kubectl('create -f -', webPod('clash', { nodeName: 'lan', containers }))
        t.match(...(await soon(() => kubectl('get events'), /HostPortShared.*80\/TCP/)))
        await kubectl('delete pod/clash --grace-period=1')
      },
    )

    await t.test(
      "with VXLAN's UDP port blocked, doctor, status and why name that port",
      async (t) => {
        await onRouter(
          cloud,
          'nft add rule bridge cloud forward oifname $port ip protocol udp drop',
        )
        const began = Date.now()
        await kubectl(`wait node/cloud --for=condition=PodNetworkDegraded ${WAIT}`)
        const advice = /fails; if that agent runs, open UDP port 4789/
        // At first, the other machines may as well have died.
        const blamesNetwork = async () => advice.test(await kubectl('get node/cloud -o=json'))
        await until(
          'the node blames the network',
          async () => wait(2000).then(blamesNetwork),
          180_000,
        )
        t.match(await cloud.keelsonOutput('doctor'), advice)
        t.comment(`doctor has named the port after ${Date.now() - began} ms`)
        t.match(await server.keelsonOutput('status'), advice)
        t.match(await server.keelsonOutput('why', 'node/cloud'), advice)
        await onRouter(cloud, 'nft delete table bridge cloud')
        t.match(
          ...(await soon(() => kubectl('get nodes -o=json'), /^(?![^]*PodNetworkDegraded)\{/)),
        )
      },
    )

    await t.test("doctor --bundle includes the cluster's state and no secret", async (t) => {
      await kubectl(`create secret generic login --from-literal=password=${PAYLOAD}`)
      const line = `cd /run; ${process.execPath} ${MAIN} doctor --bundle --output=json || :`
      const { bundle, findings } = JSON.parse(await server.shell(line))
      const text = await server.shell(`tar -xzOf ${bundle}`)
      t.match(text, /"name": "web"[^]*keelson-vxlan/)
      for (const secret of [PAYLOAD, btoa(PAYLOAD), '-----BEGIN']) t.notMatch(text, secret)
      t.match(
        findings.filter(({ check }: HealthFinding) => check === 'machines'),
        [{ level: 'ok' }],
      )
    })

    await t.test('reset removes the tunnels and their routing rules', async (t) => {
      await Promise.all([subnet, cloud, nat].map((host) => host.keelson('reset')))
      await kubectl('delete node subnet cloud nat')
      const state = 'ip link; ip rule; ip route show table all; ps -eo comm=; ls /var/lib'
      t.match(...(await soon(() => nat.shell(state), /^(?![^]*(keelson|1026\d|wireguard))1: lo/)))
    })

    await t.test(
      'with WireGuard, a packet capture shows no pod traffic in plain text',
      async (t) => {
        const url = `http://${await kubectl('get pod/web -o=jsonpath={.status.podIP}')}`
        const capture = async (name: string): Promise<string> => {
          const file = join(server.machine.dir, name)
          const line = [
            ...lan.lan.enter,
            'tcpdump',
            '-Zroot',
            '-U',
            '-i',
            lan.machine.link,
            '-w',
            file,
          ]
          const tcpdump = startProgram(t, line[0] ?? '', line.slice(1))
          await tcpdump.says('listening on')
          t.match(...(await soon(() => server.shell(wget(url)), new RegExp(PAYLOAD))))
          await server.shell(`echo the-end | socat -u - UDP:${lan.machine.ip}:9`)
          await until('the capture is whole', () => readFileSync(file).includes('the-end'))
          await tcpdump.stop()
          return readFileSync(file, 'latin1')
        }
        t.ok((await capture('plain')).includes(PAYLOAD), 'plain routes show it')
        await server.keelson(
          'settings',
          'set',
          'pod-network=wireguard',
          'node-load-balancers=false',
        )
        t.match(...(await soon(() => kubectl('get svc/web'), /<pending>/)))
        for (const host of [server, lan]) {
          t.match(
            ...(await soon(
              () => host.shell('ip route'),
              /^unreachable[^]*dev keelson-wg|dev keelson-wg[^]*^unreachable/m,
            )),
          )
        }
        t.notOk((await capture('encrypted')).includes(PAYLOAD))
        const { findings } = JSON.parse(
          await server.keelsonOutput('doctor', '--try', '--output=json'),
        )
        t.match(
          findings.find(({ check }: HealthFinding) => check === 'service'),
          { level: 'ok', message: /\(tested on a-server, lan\)/ },
        )
      },
    )
  },
)
