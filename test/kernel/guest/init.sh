#!/busybox sh
# The guest's first process. It mounts the host's files under a writable layer in memory, and runs run.sh there.
# Any failure ends this process, so the kernel panics and qemu exits without a status.
set -e
[ $$ = 1 ]
/busybox mkdir -p /bin /proc /host /layer /new
/busybox mount -t proc proc /proc
/busybox --install -s /bin
export PATH=/bin
for module in /modules/*; do insmod "$module"; done

mount -t 9p -o trans=virtio,ro,cache=loose,msize=512000 host /host
mount -t tmpfs layer /layer
mkdir /layer/upper /layer/work
mount -t overlay -o lowerdir=/host,upperdir=/layer/upper,workdir=/layer/work root /new
mkdir -p /new/scratch /new/usr/lib/modules
mount --bind "/host$(readlink /kernel)/lib/modules" /new/usr/lib/modules
mount -t proc proc /new/proc
mount -t sysfs sysfs /new/sys
mount -t cgroup2 -o nsdelegate,memory_recursiveprot cgroup2 /new/sys/fs/cgroup
mount -t devtmpfs dev /new/dev
mkdir /new/dev/pts /new/dev/shm
mount -t devpts devpts /new/dev/pts
for dir in dev/shm run scratch; do mount -t tmpfs tmpfs /new/$dir; done
ln -s /proc/self/fd /new/dev/fd
ln -s fd/0 /new/dev/stdin
ln -s fd/1 /new/dev/stdout
ln -s fd/2 /new/dev/stderr

# Like systemd, enable only these controllers, keep processes out of the root cgroup, and share all mounts.
echo '+memory +pids' >/new/sys/fs/cgroup/cgroup.subtree_control
mkdir /new/sys/fs/cgroup/init.scope
echo 1 >/new/sys/fs/cgroup/init.scope/cgroup.procs
mount --make-rshared /new

# The limits of a node with 32 GiB, in pages. The guest's own would hide excessive socket buffers.
echo '393216 524288 786432' >/proc/sys/net/ipv4/tcp_mem
ulimit -n 1048576
hostname guest
ip link set lo up
stty -F /new/dev/ttyS1 raw 115200

cp /busybox /run.sh /arguments /new/run
exec switch_root /new /bin/bash /run/run.sh
