// Run with: USE_EXISTING_CLUSTER=true keelson run -- go test ./...
package greeting

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// Neither step would end on envtest's own control plane, which has no controllers and no nodes.
func TestOwnedDeploymentRunsAndIsCollected(t *testing.T) {
	if !strings.Contains(os.Getenv("KUBECONFIG"), "keelson-test-") {
		t.Skip("this test writes to the cluster: start it with keelson run")
	}
	environment := &envtest.Environment{CRDDirectoryPaths: []string{"../crds"}, ErrorIfCRDPathMissing: true}
	config, err := environment.Start()
	check(t, err)
	t.Cleanup(func() { check(t, environment.Stop()) })
	kube, err := client.New(config, client.Options{})
	check(t, err)

	greeting := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "example.com/v1",
		"kind":       "Greeting",
		"metadata":   map[string]any{"namespace": "default", "name": "hello"},
		"spec":       map[string]any{"who": "world"},
	}}
	check(t, kube.Create(t.Context(), greeting))
	web := deployment("web")
	check(t, controllerutil.SetControllerReference(greeting, web, kube.Scheme()))
	check(t, kube.Create(t.Context(), web))
	eventually(t, func(ctx context.Context) (bool, error) {
		err := kube.Get(ctx, client.ObjectKeyFromObject(web), web)
		return web.Status.AvailableReplicas == 1, err
	})

	check(t, kube.Delete(t.Context(), greeting))
	eventually(t, func(ctx context.Context) (bool, error) {
		err := kube.Get(ctx, client.ObjectKeyFromObject(web), web)
		return apierrors.IsNotFound(err), client.IgnoreNotFound(err)
	})
}

func deployment(name string) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name},
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: name, Image: "nginx"}}},
			},
		},
	}
}

func eventually(t *testing.T, isDone wait.ConditionWithContextFunc) {
	t.Helper()
	check(t, wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, 30*time.Second, true, isDone))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
