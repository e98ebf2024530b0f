// Enforces NetworkPolicies on one node of the test cluster: kube-router's firewall, linked without
// its routing and its service proxy, which would take much longer to build.
//
//	enforcer KUBECONFIG NODE
package main

import (
	"log"
	"os"
	"sync"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/cloudnativelabs/kube-router/v2/pkg/svcip"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type informers struct {
	pods, namespaces, policies cache.SharedIndexInformer
}

func (i informers) Pods() cache.SharedIndexInformer            { return i.pods }
func (i informers) Namespaces() cache.SharedIndexInformer      { return i.namespaces }
func (i informers) NetworkPolicies() cache.SharedIndexInformer { return i.policies }

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: enforcer KUBECONFIG NODE")
	}
	client := must(kubernetes.NewForConfig(must(clientcmd.BuildConfigFromFlags("", os.Args[1]))))
	config := options.NewKubeRouterConfig()
	config.HostnameOverride = os.Args[2]
	config.EnableIPv4 = true

	never := make(chan struct{})
	watch := func(api cache.Getter, resource string, example runtime.Object) cache.SharedIndexInformer {
		all := cache.NewListWatchFromClient(api, resource, core.NamespaceAll, fields.Everything())
		informer := cache.NewSharedIndexInformer(all, example, 0, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
		go informer.Run(never)
		cache.WaitForCacheSync(never, informer.HasSynced)
		return informer
	}
	pods := watch(client.CoreV1().RESTClient(), "pods", &core.Pod{})
	namespaces := watch(client.CoreV1().RESTClient(), "namespaces", &core.Namespace{})
	policies := watch(client.NetworkingV1().RESTClient(), "networkpolicies", &networking.NetworkPolicy{})

	tables, sets, err := netpol.NewIPTablesHandlers(config)
	if err != nil {
		log.Fatal(err)
	}
	ranges := must(svcip.NewValidator(svcip.Config{ClusterIPCIDRs: config.ClusterIPCIDRs, EnableIPv4: true}))
	watched := informers{pods, namespaces, policies}
	firewall := must(netpol.NewNetworkPolicyController(client, config, watched, &sync.Mutex{}, nil, tables, sets, ranges, nil))
	must(pods.AddEventHandler(firewall.PodEventHandler()))
	must(namespaces.AddEventHandler(firewall.NamespaceEventHandler()))
	must(policies.AddEventHandler(firewall.NetworkPolicyEventHandler()))

	// The firewall blocks unless its heartbeats are read.
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for range heartbeats {
		}
	}()
	var running sync.WaitGroup
	running.Add(1)
	firewall.Run(heartbeats, never, &running)
}
