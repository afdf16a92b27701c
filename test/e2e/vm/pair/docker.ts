// Docker beside a node: its archives, its registry, and Keelson's own image.
import { followDoctor } from './doctor.ts'
import { ADDRESSES, IMAGE } from './machines.ts'
import { apply, podOf } from './objects.ts'
import type { PairStep } from './step.ts'
import { checkWays } from './ways.ts'

const SUCCEEDED = 'kubectl wait --for=jsonpath={.status.phase}=Succeeded --timeout=150s'

/** Docker's own store is Debian's default, and containerd's is that of Docker 29. */
function startDocker(usesContainerdStore: boolean): string {
  const config = { features: { 'containerd-snapshotter': usesContainerdStore } }
  return `echo '${JSON.stringify(config)}' >/etc/docker/daemon.json; systemctl reset-failed
    systemctl restart docker`
}

function jobOf(name: string, image: string): object {
  return podOf(name, 'm1', 'id -u', { container: { image }, spec: { restartPolicy: 'Never' } })
}

const archives: PairStep = {
  name: 'docker',
  title: 'archives of docker save run as pods, and traffic passes beside Docker',
  async run(t, pair) {
    const { m1 } = pair
    // Docker drops forwarded packets only if it has turned forwarding on itself, as at a boot.
    await m1.run(`sysctl -q net.ipv4.ip_forward=0; ${startDocker(true)}`)
    t.match(await m1.run('iptables -S FORWARD'), '-P FORWARD DROP')
    t.match((await followDoctor(m1)).join(), 'iptables -I FORWARD')
    await m1.run(`docker load -i /mnt/image.tar; docker tag ${IMAGE} saved:containerd
      docker save saved:containerd | keelson image load -
      docker export $(docker create ${IMAGE}) >/root/files.tar
      ${startDocker(false)}
      docker import --change 'USER 65534' /root/files.tar saved:classic
      docker save saved:classic | gzip -1 >/root/saved.tar.gz; keelson image load /root/saved.tar.gz
      ${apply(jobOf('containerd', 'saved:containerd'), jobOf('classic', 'saved:classic'))}
      ${SUCCEEDED} pod/containerd pod/classic`)
    t.equal(await m1.run('kubectl logs containerd; kubectl logs classic'), '65534\n65534')
    await m1.run('kubectl delete pod containerd classic')
    await checkWays(t, pair)
  },
}

const registry: PairStep = {
  name: 'registry',
  title: "a pod pulls what docker push has sent to Debian's docker-registry",
  async run(t, { m1 }) {
    const image = 'localhost:5000/team/app:1'
    await m1.run(`sed -i '/^auth:/,/path:/d' /etc/docker/registry/config.yml
      systemctl start docker-registry; ${startDocker(true)}
      docker load -i /mnt/image.tar
      docker export $(docker create ${IMAGE}) | docker import - ${image}
      retry docker push ${image}
      ${apply(jobOf('pulled', image))} ${SUCCEEDED} pod/pulled`)
    t.equal(await m1.run('kubectl logs pulled'), '0')
    await m1.run('kubectl delete pod pulled; systemctl stop docker-registry')
  },
}

const image: PairStep = {
  name: 'image',
  title: "Keelson's image runs a store under Docker, whose data outlives the container",
  async run(t, { m1 }) {
    const store = `--endpoints http://${ADDRESSES.m1}:12379`
    const value = await m1.run(`${startDocker(false)}
      image=$(docker load -q -i /mnt/keelson-*.oci.tar | sed -n 's/^Loaded image: //p')
      serve() { docker run -d --name store -v data:/var/lib/keelson -p 12379:2379 $image server \\
        --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://store:2379; }
      { serve; retry keelson put greeting hello ${store}; docker rm -f store; serve; } >&2
      retry keelson get greeting --print-value-only ${store}
      docker rm -f store >&2`)
    t.equal(value, 'hello')
  },
}

export const DOCKER: readonly PairStep[] = [archives, registry, image]
