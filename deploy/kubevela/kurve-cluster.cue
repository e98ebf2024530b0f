// A KubeVela component. See docs/start/kubevela.md.
"kurve-cluster": {
	type:        "component"
	description: "A Kurve storage cluster with its backup schedules. Kurve's chart must be installed."
	attributes: {
		workload: definition: {
			apiVersion: "kurve.io/v1alpha1"
			kind:       "KurveCluster"
		}
		status: {
			healthPolicy: #"""
				isHealth: (*context.output.status.phase | "") == "Ready"
				"""#
			customStatus: #"""
				message: *context.output.status.message | "waiting for the operator"
				"""#
		}
	}
}

template: {
	output: {
		apiVersion: "kurve.io/v1alpha1"
		kind:       "KurveCluster"
		metadata: name: context.name
		spec: parameter.spec
	}

	outputs: {
		for scheduleName, fields in parameter.schedules {
			"schedule-\(scheduleName)": {
				apiVersion: "kurve.io/v1alpha1"
				kind:       "KurveSchedule"
				metadata: name: scheduleName
				spec: fields & {
					cluster: context.name
					claimSelector: backup: scheduleName
				}
			}
		}
	}

	parameter: {
		// +usage=The spec of the KurveCluster. Kurve formats every empty disk that it selects.
		spec: {...}
		// +usage=The specs of KurveSchedules by name, without cluster and claimSelector
		schedules: [string]: {
			schedule: string
			...
		}
	}
}
