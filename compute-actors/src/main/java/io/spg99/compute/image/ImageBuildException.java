package io.spg99.compute.image;

import java.io.IOException;

/** PostgreSQL's programs could not make a base image. Unlike an outage of object storage, this failure is permanent. */
public final class ImageBuildException extends IOException {

    private static final long serialVersionUID = 1L;

    ImageBuildException(IOException cause) {
        super(cause.getMessage(), cause);
    }
}
