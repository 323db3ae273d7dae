package io.spg99.gateway.frontend;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.AttributeKey;
import io.spg99.gateway.backend.BackendContext;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TenantDirectory.Database;
import io.spg99.gateway.login.TenantDirectory.Tenant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** A Unix socket whose clients need no password, like that of the postgres image. Only {@code dev} can have one. */
final class TrustedSocket {

    private static final AttributeKey<String> OWNER = AttributeKey.valueOf(TrustedSocket.class, "owner");

    private TrustedSocket() {}

    /** Blocks. The permissions of the socket's directory decide who can connect. */
    static Channel listen(ChannelHandler initializer, EventLoopGroup loops, Path socket, String owner)
            throws IOException {
        if (!Epoll.isAvailable()) {
            throw new IOException("a Unix socket needs Netty's native transport", Epoll.unavailabilityCause());
        }
        ChannelFuture bound = new ServerBootstrap()
                .group(loops)
                .channel(EpollServerDomainSocketChannel.class)
                .childAttr(OWNER, owner)
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, BackendContext.WATER_MARK)
                .childHandler(initializer)
                .bind(new DomainSocketAddress(socket.toString()))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("the Gateway cannot listen on " + socket + ": " + bound.cause(), bound.cause());
        }
        Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw-rw-"));
        return bound.channel();
    }

    /** Returns the user of the socket's tenant, or empty if this client has come another way. */
    static Optional<String> owner(Channel client) {
        return Optional.ofNullable(client.attr(OWNER).get());
    }

    /**
     * Describes a role of which the directory knows nothing, as it has no password. Each of its sessions gets a new
     * server connection, so PostgreSQL decides whether the role exists and may log in.
     */
    static Tenant asRole(Tenant owner, String role) {
        Map<String, Database> databases = new HashMap<>(owner.databases());
        databases.replaceAll((name, database) -> new Database(
                database.id(),
                database.poolMode(),
                Optional.empty(),
                database.allowed(),
                database.importing(),
                database.logicalReplication(),
                PoolMode.SESSION,
                true,
                database.closed()));
        return new Tenant(role, owner.verifier(), databases, owner.owner());
    }
}
