// A KubeVela trait. See docs/start/kubevela.md.
"kurve-volume": {
	type:        "trait"
	description: "Mounts a Kurve volume in a component, with optional backups."
	attributes: {
		appliesToWorkloads: ["deployments.apps"]
		podDisruptive: true
	}
}

template: {
	outputs: "claim-\(parameter.name)": {
		apiVersion: "v1"
		kind:       "PersistentVolumeClaim"
		metadata: {
			name: "\(context.name)-\(parameter.name)"
			if parameter.backups != _|_ {
				labels: backup: parameter.backups
			}
		}
		spec: {
			storageClassName: parameter.storageClassName
			accessModes: [parameter.accessMode]
			resources: requests: storage: parameter.size
		}
	}

	patch: spec: {
		// In a rolling update, the new pod would wait for ever for the old pod's volume.
		if parameter.accessMode != "ReadWriteMany" {
			strategy: type: "Recreate"
		}
		template: spec: {
			// +patchKey=name
			volumes: [{
				name: parameter.name
				persistentVolumeClaim: claimName: "\(context.name)-\(parameter.name)"
			}]
			// +patchKey=name
			containers: [{
				name: parameter.container
				// +patchKey=name
				volumeMounts: [{name: parameter.name, mountPath: parameter.mountPath}]
			}]
		}
	}

	parameter: {
		// +usage=The volume's name in the pod. The claim is named COMPONENT-NAME.
		name: *"data" | string
		// +usage=The size, such as 10Gi. It can only grow.
		size: =~"^[1-9][0-9]*(Mi|Gi|Ti)$"
		// +usage=Where the container has the volume
		mountPath: =~"^/"
		// +usage=The container that mounts the volume
		container: *context.name | string
		// +usage=A StorageClass of Kurve's. ReadWriteMany needs one for shared file systems.
		storageClassName: *"kurve-ext4" | string
		// +usage=ReadWriteMany lets replicas on several nodes share the volume
		accessMode: *"ReadWriteOnce" | "ReadWriteOncePod" | "ReadWriteMany"
		// +usage=The name of a schedule of the component kurve-cluster
		backups?: string
	}
}
