apiVersion: v2
name: application
description: An application whose claims have sizes that are no multiples of 16Mi.
version: 1.0.0
