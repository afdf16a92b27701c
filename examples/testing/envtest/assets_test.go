// Run with:
//
//	export KUBEBUILDER_ASSETS=$(keelson envtest bin --controllers garbagecollector,namespace)
//	go test ./...
package greeting

import (
	"context"
	"os"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// Nothing here knows of Keelson. Only the last two steps would fail on kube-apiserver alone.
func TestAssets(t *testing.T) {
	if os.Getenv("KUBEBUILDER_ASSETS") == "" {
		t.Skip("this test needs KUBEBUILDER_ASSETS")
	}
	environment := &envtest.Environment{CRDDirectoryPaths: []string{"../crds"}, ErrorIfCRDPathMissing: true}
	hooks := &environment.WebhookInstallOptions
	hooks.ValidatingWebhooks = []*admissionv1.ValidatingWebhookConfiguration{secretsWebhook()}
	config, err := environment.Start()
	check(t, err)
	t.Cleanup(func() { check(t, environment.Stop()) })
	kube, err := client.New(config, client.Options{})
	check(t, err)
	isGone := func(object client.Object) func(context.Context) (bool, error) {
		return func(ctx context.Context) (bool, error) {
			err := kube.Get(ctx, client.ObjectKeyFromObject(object), object)
			return apierrors.IsNotFound(err), client.IgnoreNotFound(err)
		}
	}

	t.Run("an added user may do what its roles allow", func(t *testing.T) {
		user, err := environment.AddUser(envtest.User{Name: "tester", Groups: []string{"testers"}}, nil)
		check(t, err)
		own, err := client.New(user.Config(), client.Options{})
		check(t, err)
		if err := own.List(t.Context(), &corev1.NodeList{}); !apierrors.IsForbidden(err) {
			t.Fatalf("without a binding: got %v, want Forbidden", err)
		}
		check(t, kube.Create(t.Context(), &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: "testers"},
			RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: "cluster-admin"},
			Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "testers"}},
		}))
		check(t, own.List(t.Context(), &corev1.NodeList{}))
	})

	t.Run("a webhook in the test's process is called", func(t *testing.T) {
		server := webhook.NewServer(webhook.Options{
			Host: hooks.LocalServingHost, Port: hooks.LocalServingPort, CertDir: hooks.LocalServingCertDir,
		})
		deny := func(context.Context, admission.Request) admission.Response { return admission.Denied("no") }
		server.Register("/secrets", &webhook.Admission{Handler: admission.HandlerFunc(deny)})
		go server.Start(t.Context())
		eventually(t, func(context.Context) (bool, error) { return server.StartedChecker()(nil) == nil, nil })
		if err := kube.Create(t.Context(), &corev1.Secret{ObjectMeta: named("default", "a")}); !apierrors.IsForbidden(err) {
			t.Fatalf("got %v, want the webhook's refusal", err)
		}
	})

	t.Run("a pod needs no service account", func(t *testing.T) {
		check(t, kube.Create(t.Context(), &corev1.Pod{
			ObjectMeta: named("default", "a"), Spec: deployment("a").Spec.Template.Spec,
		}))
	})

	t.Run("owned objects are collected", func(t *testing.T) {
		owner := &corev1.ConfigMap{ObjectMeta: named("default", "owner")}
		check(t, kube.Create(t.Context(), owner))
		web := deployment("web")
		check(t, controllerutil.SetControllerReference(owner, web, kube.Scheme()))
		check(t, kube.Create(t.Context(), web))
		check(t, kube.Delete(t.Context(), owner))
		eventually(t, isGone(web))
	})

	t.Run("a namespace can be deleted", func(t *testing.T) {
		namespace := &corev1.Namespace{ObjectMeta: named("", "brief")}
		check(t, kube.Create(t.Context(), namespace))
		check(t, kube.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: named("brief", "a")}))
		check(t, kube.Delete(t.Context(), namespace))
		eventually(t, isGone(namespace))
	})
}

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func secretsWebhook() *admissionv1.ValidatingWebhookConfiguration {
	return &admissionv1.ValidatingWebhookConfiguration{
		ObjectMeta: named("", "secrets"),
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name:                    "secrets.example.com",
			AdmissionReviewVersions: []string{"v1"},
			SideEffects:             new(admissionv1.SideEffectClassNone),
			ClientConfig:            admissionv1.WebhookClientConfig{Service: &admissionv1.ServiceReference{Path: new("secrets")}},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create},
				Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"secrets"}},
			}},
		}},
	}
}
